/** Whether the ensemble is secure, and its users. */
import type { UserState } from '../../../cluster/index.js';
import type { DataOf } from '../../protocol.js';
import { Badge, Card, formatTime, Table, type Tone } from '../components.js';
import { useFeed } from '../live.js';

interface Summary {
  readonly label: string;
  readonly tone: Tone;
  readonly text: string;
}

const SUMMARIES: Readonly<Record<'secure' | 'converting' | 'plain', Summary>> = {
  secure: { label: 'secure', tone: 'good', text: 'Each client needs TLS and a certificate.' },
  converting: { label: 'converting', tone: 'warn', text: 'The members may still accept clients without TLS.' },
  plain: { label: 'not secure', tone: 'warn', text: 'Anybody who can reach a member can connect, without TLS.' },
};

function summarize({ state, usesTls }: DataOf<'security'>): Summary {
  if (state !== null) return SUMMARIES[state];
  if (!usesTls) return { label: 'no TLS', tone: 'warn', text: 'zkd connects to these servers without TLS.' };
  const text = 'zkd connects with TLS. It cannot see the users of these servers, or whether they have other ports.';
  return { label: 'TLS', tone: 'plain', text };
}

const describeState = ({ state }: UserState): string =>
  state === 'unknown' ? 'removed, may still be accepted' : state;

const Users = ({ users }: { readonly users: readonly UserState[] }) => (
  <Table
    rows={users}
    empty={<p class="summary faint">The ensemble has no users. zkd itself needs none.</p>}
    columns={{
      User: ({ name }) => name ?? 'unknown',
      State: {
        value: describeState,
        render: (user) => <Badge tone={user.state === 'active' ? 'good' : 'warn'}>{describeState(user)}</Badge>,
      },
      Expires: ({ expiresAt }) => expiresAt && formatTime(expiresAt),
    }}
  />
);

export function SecurityCard() {
  const feed = useFeed('security');
  const renderSecurity = (security: DataOf<'security'>) => {
    const { label, tone, text } = summarize(security);
    return (
      <>
        <p class="summary">
          <Badge tone={tone}>{label}</Badge> {text}
        </p>
        {security.users && <Users users={security.users} />}
      </>
    );
  };
  return (
    <Card title="Security" feed={{ ...feed, command: feed.data?.usersCommand[0] ?? feed.command ?? '' }}>
      {renderSecurity}
    </Card>
  );
}
