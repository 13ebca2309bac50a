/** A compose project with a database, a migration under a lock, and an API with a file and a balancer. */
import { createProject, type TestProject } from '../compose-project.js';
import { IMAGE, type Ensembles } from '../scenario.js';
import type { ProjectChanges } from '../../../src/services/compose/up/index.js';
import { APP_IMAGE } from './reloading-replicas.js';

/** Answers with its version and the key `greeting`. It reads its file at the start and at SIGHUP. */
const SERVER = String.raw`
use IO::Socket::INET;
my $greeting;
sub load {
  open my $file, '<', '/tmp/api.json' or die "no file\n";
  ($greeting) = join('', <$file>) =~ /"greeting": *"(\w+)"/;
  die "bad greeting\n" if $greeting eq 'bad';
}
load();
$SIG{HUP} = sub { eval { load(); 1 } or exit 1 };
$SIG{TERM} = sub { exit 0 };
$SIG{CHLD} = 'IGNORE';
my $server = IO::Socket::INET->new(LocalPort => 8080, Listen => 128, ReuseAddr => 1) or die;
while (1) {
  my $client = $server->accept or next;
  next if fork;
  my $length = 0;
  while (<$client>) { $length = $1 if /^content-length: (\d+)/i; last if /^\r?$/ }
  read $client, my $ignored, $length;
  my $body = "$ENV{VERSION} $greeting";
  print $client "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: " . length($body) . "\r\n\r\n$body";
  exit 0;
}`;

export const IDLE = { image: APP_IMAGE, entrypoint: ['sleep', 'infinity'], stop_signal: 'SIGKILL' };

export interface ShopOptions {
  readonly size?: number;
  readonly replicas?: number;
  /** The shell command of the migration. */
  readonly migration?: string;
  readonly balancer?: object | null;
  readonly services?: object;
}

export interface ComposeUpDocument extends ProjectChanges {
  readonly changed: boolean;
}

export function shopFile(options: ShopOptions = {}): object {
  const { size = 1, replicas = 2, migration = 'true', balancer = { publish: 'auto', checkPath: '/health' } } = options;
  return {
    'x-zkd': { cluster: { size, image: IMAGE }, config: 'config.yaml' },
    services: {
      db: { ...IDLE, volumes: ['db:/var/lib/db'] },
      migrate: {
        build: '.',
        entrypoint: ['bash', '-c', migration],
        depends_on: ['db'],
        'x-zkd': { lock: '/locks/migrate' },
      },
      api: {
        build: '.',
        deploy: { replicas },
        depends_on: { migrate: { condition: 'service_completed_successfully' } },
        labels: { 'zkd.service': 'api', 'zkd.port': '8080' },
        'x-zkd': { config: 'api:/tmp/api.json', reloadSignal: 'HUP', ...(balancer && { balancer }) },
      },
      ...options.services,
    },
    volumes: { db: null },
  };
}

export const writeVersion = (project: TestProject, version: string): Promise<void> =>
  project.write(
    `FROM ${APP_IMAGE}\nCOPY server.pl /\nENV VERSION=${version}\nSTOPSIGNAL SIGTERM\nENTRYPOINT ["perl", "/server.pl"]\n`,
    'Dockerfile',
  );

export const writeGreeting = (project: TestProject, greeting: string): Promise<void> =>
  project.write({ api: { greeting } }, 'config.yaml');

export async function createShop(ensembles: Ensembles, greeting: string, options?: ShopOptions): Promise<TestProject> {
  const project = await createProject(ensembles, shopFile(options));
  await project.write(SERVER, 'server.pl');
  await writeVersion(project, 'v1');
  await writeGreeting(project, greeting);
  return project;
}
