/** The overview: the members, their metrics over time, the last election, and the doctor's findings. */
import type { Member } from '../../../cluster/index.js';
import type { CheckResult } from '../../../doctor/index.js';
import { useFeed, useConnection } from '../live.js';
import { Badge, Card, Empty, Suggestions, type Tone } from '../components.js';
import { Chart, colourOf } from './chart.js';
import { Election } from './election.js';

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

const TONES = { fail: 'bad', warn: 'warn', unknown: 'plain', pass: 'good' } as const;

function Findings({ checks }: { readonly checks: readonly CheckResult<string>[] }) {
  const renderFindings = (status: CheckResult['status']) =>
    checks
      .filter((check) => check.status === status)
      .map(({ id, message, cures }) => (
        <div class="finding">
          <span>
            <Badge tone={TONES[status]}>{status}</Badge>
          </span>
          <b>{id}</b>
          <div>
            <p>{message}</p>
            <Suggestions texts={cures} />
          </div>
        </div>
      ));
  return (
    <>
      {renderFindings('fail')}
      {renderFindings('warn')}
      <details>
        <summary>
          {renderFindings('pass').length} checks passed, {renderFindings('unknown').length} could not be run
        </summary>
        {renderFindings('unknown')}
        {renderFindings('pass')}
      </details>
    </>
  );
}

export function Overview() {
  const status = useFeed('status');
  const samples = useFeed('samples');
  const election = useFeed('election');
  const doctor = useFeed('doctor');
  const { greeting } = useConnection();
  const ids = status.data?.cluster.members.map(({ id }) => id) ?? [];
  return (
    <>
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
      <Card title="Over time" feed={samples}>
        {(all) => (
          <div class="charts" key={ids.join()}>
            <Chart title="Mean latency, ms" metric="latency" ids={ids} samples={all} />
            <Chart title="Requests per second" metric="requests" ids={ids} samples={all} />
            <Chart title="Connections" metric="connections" ids={ids} samples={all} />
          </div>
        )}
      </Card>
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
      <Card title="Doctor" feed={doctor}>
        {(checks) => <Findings checks={checks} />}
      </Card>
    </>
  );
}
