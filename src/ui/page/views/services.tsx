/** Instances, balancers and delivered configuration. */
import { linkTo, type Query } from '../address.js';
import { useFeed } from '../live.js';
import { Badge, Card, Empty, Filter, formatTime, SessionLink, Table } from '../components.js';

const serviceLink = ({ service }: { readonly service: string | null }) =>
  service && <a href={linkTo('services', { service })}>{service}</a>;
const containerLink = (container: string) => <a href={linkTo('sessions', { container })}>{container}</a>;

export function Services({ query: { service } }: { readonly query: Query }) {
  const isSelected = (row: { readonly service: string | null }): boolean =>
    service === undefined || row.service === service;
  return (
    <>
      <Filter view="services" text={service} />
      <Card title="Instances" feed={useFeed('instances')}>
        {(rows) => (
          <Table
            rows={rows.filter(isSelected)}
            empty={
              <Empty command="zkd containers agent">
                Nothing is registered. An agent registers the containers of its engine:
              </Empty>
            }
            columns={{
              Service: serviceLink,
              State: ({ note, stale, problem }) => (
                <Badge tone={stale || problem ? 'bad' : note ? 'warn' : 'good'}>{note || 'in service'}</Badge>
              ),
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
      <Card title="Balancers of this engine" feed={useFeed('balancers')}>
        {(rows) => (
          <Table
            rows={rows.filter(isSelected)}
            empty={
              <Empty command="zkd lb up SERVICE --publish 8080">
                There is no balancer. Put one in front of a service:
              </Empty>
            }
            columns={{
              Service: serviceLink,
              State: ({ up, total, problem }) => (
                <Badge tone={up ? (up === total ? 'good' : 'warn') : 'bad'}>
                  {problem ?? `${up ?? 0} of ${total ?? 0} up`}
                </Badge>
              ),
              Container: ({ name }) => name,
              Published: ({ publish }) => publish && <code>{publish}</code>,
              Mode: ({ mode }) => mode,
              Connections: ({ connections }) => connections,
              Registry: ({ registry }) => registry,
            }}
          />
        )}
      </Card>
      <Card title="Delivered configuration" feed={useFeed('deliveries')}>
        {(rows) => (
          <Table
            rows={rows.filter(isSelected)}
            empty={
              <Empty command="zkd config sync APP --service SERVICE --path /etc/app.env">
                No file was delivered. Give the instances their keys:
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
    </>
  );
}
