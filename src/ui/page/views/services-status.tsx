/** The summary of `cluster status --services`. */
import type { DataOf } from '../../protocol.js';
import { linkTo } from '../address.js';
import { Card, formatTime, HealthBadge, Suggestions, Table } from '../components.js';
import { useConnection, useFeed } from '../live.js';

type Summary = NonNullable<DataOf<'servicesStatus'>>;
type Service = Summary['services'][number];

const renderProblem = ({ kind, message, fix }: Summary['problems'][number]) => (
  <div class={kind === 'unknown' ? 'notice warn' : 'notice bad'}>
    <p>{message}</p>
    <Suggestions texts={fix === null ? [] : [fix]} />
  </div>
);

function Status({ time, healthy, areMembersHealthy, services, agents, problems }: Summary) {
  return (
    <>
      <p class="summary">
        <HealthBadge isHealthy={healthy} /> {[`Checked at ${formatTime(time)}`, ...agents].join(' · ')}
      </p>
      <Table<Service>
        rows={services}
        keyOf={({ name, location }) => `${name} ${location}`}
        columns={{
          Service: {
            value: ({ name }) => name,
            render: ({ name }) => <a href={linkTo('services', { service: name })}>{name}</a>,
          },
          Root: ({ location }) => location,
          Ready: ({ ready, replicas }) => `${ready}/${replicas}`,
          Registered: ({ registered }) => registered,
          Config: ({ config }) => config,
          Balancer: ({ balancers }) => balancers.join('; ') || null,
        }}
      />
      {!areMembersHealthy && (
        <p class="notice bad">
          The members have a problem, which <a href={linkTo('overview')}>Overview</a> explains.
        </p>
      )}
      {problems.map(renderProblem)}
    </>
  );
}

/** Like the command, it covers all services, and requires a managed ensemble that the user has selected by its name. */
export function StatusCard() {
  const feed = useFeed('servicesStatus');
  const { greeting } = useConnection();
  if (!greeting?.isManaged || feed.data === null) return null;
  return (
    <Card title="Status" feed={feed}>
      {(summary) => summary && <Status {...summary} />}
    </Card>
  );
}
