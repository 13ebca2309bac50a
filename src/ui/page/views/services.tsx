/** The view of service instances, load balancers and delivered configuration. */
import { linkTo, type Query } from '../address.js';
import type { DataOf } from '../../protocol.js';
import { useFeed } from '../live.js';
import { Badge, Card, Empty, Filter, formatTime, SessionLink, Table, type Tone } from '../components.js';

const serviceLink = ({ service }: { readonly service: string | null }) =>
  service && <a href={linkTo('services', { service })}>{service}</a>;
const containerLink = (container: string) => <a href={linkTo('sessions', { container })}>{container}</a>;

type Instance = DataOf<'instances'>[number];
type Balancer = DataOf<'balancers'>[number];

interface CardProps {
  /** Whether a row belongs to the service that the view is limited to. */
  readonly isSelected: (row: { readonly service: string | null }) => boolean;
}

function toneOfInstance({ note, stale, problem }: Instance): Tone {
  if (stale || problem) return 'bad';
  return note ? 'warn' : 'good';
}

function toneOfBalancer({ up, total }: Balancer): Tone {
  if (!up) return 'bad';
  return up === total ? 'good' : 'warn';
}

function InstancesCard({ isSelected }: CardProps) {
  return (
    <Card title="Instances" feed={useFeed('instances')}>
      {(rows) => (
        <Table
          rows={rows.filter(isSelected)}
          empty={
            <Empty command="zkd containers agent">
              No instances are registered. To register the containers of an engine, run an agent:
            </Empty>
          }
          columns={{
            Service: serviceLink,
            State: (instance) => <Badge tone={toneOfInstance(instance)}>{instance.note || 'in service'}</Badge>,
            Container: ({ container }) =>
              container && (
                <>
                  {containerLink(container.name)}
                  <p>
                    <small>{container.image}</small>
                  </p>
                </>
              ),
            Health: ({ container }) => container?.health,
            Address: ({ address, port }) =>
              address && (
                <code>
                  {address}:{port}
                </code>
              ),
            Znode: ({ id, path }) => (
              <a class="mono" href={linkTo('znodes', { path })}>
                {id}
              </a>
            ),
            'Registered by': ({ session }) => <SessionLink id={session} />,
          }}
        />
      )}
    </Card>
  );
}

function BalancersCard({ isSelected }: CardProps) {
  const stateOf = ({ up, total, problem }: Balancer): string => problem ?? `${up ?? 0} of ${total ?? 0} up`;
  return (
    <Card title="Load balancers on this engine" feed={useFeed('balancers')}>
      {(rows) => (
        <Table
          rows={rows.filter(isSelected)}
          empty={
            <Empty command="zkd lb up SERVICE --publish 8080">
              No load balancers were found. To put one in front of a service, run:
            </Empty>
          }
          columns={{
            Service: serviceLink,
            State: (balancer) => <Badge tone={toneOfBalancer(balancer)}>{stateOf(balancer)}</Badge>,
            Container: ({ name }) => name,
            Published: ({ publish }) => publish && <code>{publish}</code>,
            Mode: ({ mode }) => mode,
            Connections: ({ connections }) => connections,
            Registry: ({ registry }) => registry,
          }}
        />
      )}
    </Card>
  );
}

function DeliveriesCard({ isSelected }: CardProps) {
  return (
    <Card title="Delivered configuration" feed={useFeed('deliveries')}>
      {(rows) => (
        <Table
          rows={rows.filter(isSelected)}
          empty={
            <Empty command="zkd config sync APP --service SERVICE --path /etc/app.env">
              No files have been delivered. To deliver keys to the instances of a service, run:
            </Empty>
          }
          columns={{
            Service: serviceLink,
            State: ({ inStep, problem }) => (
              <>
                <Badge tone={inStep ? 'good' : 'warn'}>{inStep ? 'current' : 'out of date'}</Badge> {problem}
              </>
            ),
            Container: ({ container }) => containerLink(container),
            File: ({ path }) => <code>{path}</code>,
            Host: ({ host }) => host,
            Delivered: ({ appliedAt }) => appliedAt && formatTime(appliedAt),
          }}
        />
      )}
    </Card>
  );
}

export function Services({ query: { service } }: { readonly query: Query }) {
  const isSelected: CardProps['isSelected'] = (row) => service === undefined || row.service === service;
  return (
    <>
      <Filter view="services" text={service} />
      <InstancesCard isSelected={isSelected} />
      <BalancersCard isSelected={isSelected} />
      <DeliveriesCard isSelected={isSelected} />
    </>
  );
}
