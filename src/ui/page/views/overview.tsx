/** The overview: the members, deadlocks, security, the load, the last election, and the doctor's findings. */
import type { Member } from '../../../servers/health/status-document.js';
import type { DataOf, Problem } from '../../protocol.js';
import { useFeed, useConnection, type FeedState } from '../live.js';
import { Badge, Card, Empty, Suggestions, type Tone } from '../components.js';
import { Busiest } from './busiest.js';
import { Chart, colourOf } from './chart.js';
import { DeadlocksCard } from './deadlocks.js';
import { Conclusion, Findings } from './doctor.js';
import { Election } from './election.js';
import { SecurityCard } from './security.js';

function toneOf({ error }: Member, isLeader: boolean): Tone {
  if (error) return 'bad';
  return isLeader ? 'accent' : 'plain';
}

function MemberTile({ member, isLeader }: { readonly member: Member; readonly isLeader: boolean }) {
  const { id, mode, state, address, version, zxid, lag, connections, error } = member;
  const fields = { zxid, Lag: lag, Connections: connections, Version: version };
  return (
    <article class="member" aria-label={`Member ${id}`}>
      <header>
        <i class="dot" style={{ background: colourOf(id) }} />
        <h3>Member {id}</h3>
        <Badge tone={toneOf(member, isLeader)}>{mode ?? state}</Badge>
        <code class="faint">{address}</code>
      </header>
      {mode && (
        <dl class="metrics">
          {Object.entries(fields).map(([name, value]) => (
            <div>
              <dt>{name}</dt>
              <dd>{value ?? '–'}</dd>
            </div>
          ))}
        </dl>
      )}
      {error && <p class="cause">{error}</p>}
    </article>
  );
}

const STATUS_CHANGED: Problem = {
  code: 'slow',
  message: 'The status has changed since these checks began. zkd is repeating them.',
  suggestions: [],
};

/** Marks the doctor's report as stale if the status has changed since the checks began, because they can take long. */
function markIfStale(doctor: FeedState<'doctor'>, status: DataOf<'status'> | undefined): FeedState<'doctor'> {
  const isStale = status !== undefined && doctor.data !== undefined && doctor.data.revision !== status.revision;
  return isStale ? { ...doctor, problem: doctor.problem ?? STATUS_CHANGED } : doctor;
}

const Checking = () => <Empty>Checking…</Empty>;

export function Overview() {
  const status = useFeed('status');
  const samples = useFeed('samples');
  const load = useFeed('load');
  const election = useFeed('election');
  const doctor = markIfStale(useFeed('doctor'), status.data);
  // A report that contradicts the current health is not shown at all.
  const isOutdated = status.data !== undefined && doctor.data?.wasHealthy !== status.data.healthy;
  const { greeting } = useConnection();
  const ids = status.data?.cluster.members.map(({ id }) => id) ?? [];
  return (
    <>
      <Card title="Conclusion" feed={{ ...doctor, warnings: [] }}>
        {(report) => (isOutdated ? <Checking /> : <Conclusion {...report} />)}
      </Card>
      <Card title="Members" feed={{ ...status, warnings: status.data?.warnings ?? [] }}>
        {({ cluster, suggestions }) => (
          <>
            <div class="tiles">
              {cluster.members.map((member) => (
                <MemberTile member={member} isLeader={member.id === cluster.leader} />
              ))}
            </div>
            {suggestions.length > 0 && (
              <div class="notice warn">
                <p>To make the ensemble healthy:</p>
                <Suggestions texts={suggestions} />
              </div>
            )}
          </>
        )}
      </Card>
      <div class="pair">
        <DeadlocksCard />
        <SecurityCard />
      </div>
      <Card title="Over time" feed={{ ...samples, warnings: load.data?.notes ?? [] }}>
        {(all) => (
          <div class="charts" key={ids.join()}>
            <Chart title="Requests per second" metric="requestsPerSecond" ids={ids} samples={all} />
            <Chart title="Connections" metric="connections" ids={ids} samples={all} />
            <Chart title="Read latency, ms" metric="readLatencyMs" ids={ids} samples={all} />
            <Chart title="Write latency, ms" metric="writeLatencyMs" ids={ids} samples={all} />
          </div>
        )}
      </Card>
      <Busiest />
      {greeting?.isManaged && (
        <Card title="Last election" feed={election}>
          {(events) =>
            events.length > 0 ? (
              <Election events={events} ids={ids} />
            ) : (
              <Empty>The logs show no election. An ensemble with one member does not hold elections.</Empty>
            )
          }
        </Card>
      )}
      {doctor.data && (
        <Card title="Doctor" feed={doctor}>
          {(report) => (isOutdated ? <Checking /> : <Findings {...report} />)}
        </Card>
      )}
    </>
  );
}
