/** The summary of `cluster status --services`. */
import type { DataOf } from '../../protocol.js';
import { linkTo } from '../address.js';
import { Badge, Card, formatTime, Suggestions, Table } from '../components.js';
import { useConnection, useFeed } from '../live.js';

type Summary = NonNullable<DataOf<'servicesStatus'>>;
type Service = Summary['services'][number];

interface Selection {
  /** The service that the view is limited to. */
  readonly service: string | undefined;
}

function Health({ services, problems }: Pick<Summary, 'services' | 'problems'>) {
  if (problems.some(({ kind }) => kind !== 'unknown')) return <Badge tone="bad">unhealthy</Badge>;
  if (problems.length > 0) return <Badge tone="warn">unknown</Badge>;
  return services.length > 0 ? <Badge tone="good">healthy</Badge> : <Badge>no services</Badge>;
}

const renderProblem = ({ kind, message, fix }: Summary['problems'][number]) => (
  <div class={kind === 'unknown' ? 'notice warn' : 'notice bad'}>
    <p>{message}</p>
    <Suggestions texts={fix === null ? [] : [fix]} />
  </div>
);

function Status({ summary, service }: Selection & { readonly summary: Summary }) {
  const isSelected = (name: string | null): boolean => service === undefined || name === null || name === service;
  const services = summary.services.filter(({ name }) => isSelected(name));
  const problems = summary.problems.filter((problem) => isSelected(problem.service));
  return (
    <>
      <p class="summary">
        <Health services={services} problems={problems} />{' '}
        {[`Checked at ${formatTime(summary.time)}`, ...summary.agents].join(' · ')}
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
      {problems.map(renderProblem)}
    </>
  );
}

/** Like the command, it requires a managed ensemble that the user has selected by its name. */
export function StatusCard({ service }: Selection) {
  const feed = useFeed('servicesStatus');
  const { greeting } = useConnection();
  if (!greeting?.isManaged || feed.data === null) return null;
  return (
    <Card title="Status" feed={feed}>
      {(summary) => summary && <Status summary={summary} service={service} />}
    </Card>
  );
}
