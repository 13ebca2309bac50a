/** The view of service instances, load balancers and delivered configuration. */
import { shortenImage } from '../../../cli/render/common/image-column.js';
import { linkTo, type Query } from '../address.js';
import type { DataOf } from '../../protocol.js';
import { useFeed, type FeedState } from '../live.js';
import { Badge, Card, Empty, Filter, formatTime, SessionLink, Suggestions, Table, type Tone } from '../components.js';
import type { Column } from '../table.js';
import { StatusCard } from './services-status.js';

const SERVICE_COLUMN: Column<{ readonly service: string | null }> = {
  value: ({ service }) => service,
  render: ({ service }) => service && <a href={linkTo('services', { service })}>{service}</a>,
};

const codeColumn = <Row,>(textOf: (row: Row) => string | null | undefined): Column<Row> => ({
  value: textOf,
  render: (row) => textOf(row) && <code>{textOf(row)}</code>,
});

/** Links the name of a container to its record, if it has one. */
const containerLink = (name: string, path: string | null | undefined) =>
  path ? <a href={linkTo('znodes', { path })}>{name}</a> : name;

type Instance = DataOf<'instances'>['rows'][number];
type Balancer = DataOf<'balancers'>[number];
type Delivery = DataOf<'deliveries'>[number];

interface CardProps {
  /** Whether a row belongs to the service that the view is limited to. */
  readonly isSelected: (row: { readonly service: string | null }) => boolean;
}

function toneOfBalancer({ up, total }: Balancer): Tone {
  if (!up) return 'bad';
  return up === total ? 'good' : 'warn';
}

const stateOfDelivery = ({ inStep }: Delivery): string => (inStep ? 'current' : 'out of date');

const renderContainerCell = ({ container, path }: Instance) =>
  container && (
    <>
      {containerLink(container.name, path)}
      <p>
        <small title={container.image}>image {shortenImage(container.image)}</small>
      </p>
    </>
  );

function renderNoteCell({ id, note, stale, problem }: Instance) {
  // The cause of a missing record is a sentence, which is too long for a badge.
  if (id === null) return <p class="cause">{note}</p>;
  return note && <Badge tone={stale || problem ? 'bad' : 'warn'}>{note}</Badge>;
}

interface InstancesProps {
  readonly instances: FeedState<'instances'>;
}

function ContainersCard({ instances }: InstancesProps) {
  return (
    <Card title="Containers" feed={instances}>
      {({ rows, explanation, suggestions }) => (
        <>
          <Table<Instance>
            rows={rows}
            empty={<Empty>{explanation}.</Empty>}
            columns={{
              Service: SERVICE_COLUMN,
              ID: {
                value: ({ id }) => id,
                render: ({ id, path }) =>
                  path !== null && (
                    <a class="mono" href={linkTo('znodes', { path })}>
                      {id}
                    </a>
                  ),
              },
              Address: codeColumn(({ endpoint }) => endpoint),
              Container: {
                value: ({ container }) => container && `${container.name} ${container.image}`,
                render: renderContainerCell,
              },
              State: ({ state }) => state,
              Health: ({ container }) => container?.health,
              Session: {
                value: ({ session }) => session,
                sortBy: ({ session }) => (session === null ? null : BigInt(session)),
                render: ({ session }) => <SessionLink id={session} />,
              },
              Note: { value: ({ note }) => note, render: renderNoteCell },
            }}
          />
          {suggestions.length > 0 && (
            <div class="notice warn">
              <p>To register the containers of this engine, start an agent:</p>
              <Suggestions texts={suggestions} />
            </div>
          )}
        </>
      )}
    </Card>
  );
}

function BalancersCard({ isSelected }: CardProps) {
  const stateOf = ({ up, total, problem }: Balancer): string => problem ?? `${up ?? 0} of ${total ?? 0} up`;
  return (
    <Card title="Load balancers on this engine" feed={useFeed('balancers')}>
      {(rows) => (
        <Table<Balancer>
          rows={rows.filter(isSelected)}
          empty={
            <Empty command="zkd lb up SERVICE --publish 8080">
              No load balancers were found. To put one in front of a service, run:
            </Empty>
          }
          columns={{
            Service: SERVICE_COLUMN,
            State: {
              value: stateOf,
              render: (balancer) => <Badge tone={toneOfBalancer(balancer)}>{stateOf(balancer)}</Badge>,
            },
            Container: ({ name }) => name,
            Published: codeColumn(({ publish }) => publish),
            Mode: ({ mode }) => mode,
            Connections: ({ connections }) => connections,
            Registry: ({ registry }) => registry,
          }}
        />
      )}
    </Card>
  );
}

function DeliveriesCard({ isSelected, instances }: CardProps & InstancesProps) {
  const findRecord = (delivery: Delivery): Instance | undefined =>
    instances.data?.rows.find(({ service, container }) => {
      const isSameContainer = container?.name === delivery.container && container.host === delivery.host;
      return isSameContainer && service === (delivery.service ?? service);
    });
  return (
    <Card title="Delivered configuration" feed={useFeed('deliveries')}>
      {(rows) => (
        <Table<Delivery>
          rows={rows.filter(isSelected)}
          empty={
            <Empty command="zkd config sync APP --service SERVICE --path /etc/app.env">
              No files have been delivered. To deliver keys to the instances of a service, run:
            </Empty>
          }
          columns={{
            Service: SERVICE_COLUMN,
            State: {
              value: (delivery) => `${stateOfDelivery(delivery)} ${delivery.problem ?? ''}`,
              render: (delivery) => (
                <>
                  <Badge tone={delivery.inStep ? 'good' : 'warn'}>{stateOfDelivery(delivery)}</Badge> {delivery.problem}
                </>
              ),
            },
            Container: {
              value: ({ container }) => container,
              render: (delivery) => containerLink(delivery.container, findRecord(delivery)?.path),
            },
            File: codeColumn(({ path }) => path),
            Host: ({ host }) => host,
            Delivered: ({ appliedAt }) => appliedAt && formatTime(appliedAt),
          }}
        />
      )}
    </Card>
  );
}

export function Services({ query: { service } }: { readonly query: Query }) {
  const instances = useFeed('instances', service);
  const isSelected: CardProps['isSelected'] = (row) => service === undefined || row.service === service;
  return (
    <>
      <Filter view="services" text={service} />
      <StatusCard />
      <ContainersCard instances={instances} />
      <BalancersCard isSelected={isSelected} />
      <DeliveriesCard isSelected={isSelected} instances={instances} />
    </>
  );
}
