/** How a runbook replaces the claims of lost nodes. On Kubernetes: test/soak/kubernetes-nodes.test.ts. */
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import HELPER_PODS from '../../../../src/operations/runbook/script/helper-pods.sh';
import ON_SERVER from '../../../../src/operations/runbook/script/on-server.sh';
import REPLICAS from '../../../../src/operations/runbook/script/replicas.sh';
import UTILITIES from '../../../../src/operations/runbook/script/utilities.sh';

const SETUP = String.raw`set -euo pipefail
  WORK=$(mktemp -d); trap 'rm -r "$WORK"' EXIT
  KUBECTL=(kubectl) SERVERS=(zk-0 zk-1 zk-2) CLAIMS=(data-zk-0 data-zk-1 data-zk-2) claims='data-zk-0 data-zk-2' pods=''
  kube() { printf '%s\n' $claims; }
  read_field() { echo "{$1}"; }
  run_kubectl() { cat; claims+=' data-zk-1'; }
  wait_for() { awaited=$pods; [[ -z $pods ]]; }
  close_files() { :; }; create_pod() { :; }; ask() { fail "$1"; }`;

const run = (code: string) =>
  execa('bash', { input: [UTILITIES, ON_SERVER, REPLICAS, HELPER_PODS, SETUP, code].join('\n'), reject: false });

describe('a helper that waits for the node of its volume', () => {
  const PENDING = `claims+=' data-zk-1'; echo zk-0 >"$WORK/were-running"
pods="zk-0-recovery is Pending (1 node(s) had volume node affinity conflict)
zk-1-recovery is Pending (1 node(s) didn't match PersistentVolume's node affinity)
zk-2-recovery is Pending (ErrImagePull)"`;

  it('leads to the deletion of its claim, unless its server ran until the stop', async () => {
    expect((await run(`${PENDING}; open_files`)).stderr).toMatch(/^ {2}kubectl delete pvc data-zk-1$/m);
  });

  it('keeps its claim once the installation has started', async () => {
    expect((await run(`${PENDING}; record installing; open_files`)).stderr).toMatch(/\(ErrImagePull\)$/);
  });
});

describe('a deleted claim', () => {
  it('is created from its template', async () => {
    const { stdout } = await run('open_files');
    expect(stdout.match(/ name: .*/g)).toEqual([' name: data-zk-1']);
    expect(stdout).toContain("spec: {.spec.volumeClaimTemplates[?(@.metadata.name=='data')].spec}");
  });

  it('makes a start ask until its replacement has the data', async () => {
    expect((await run('open_files; confirm_lost_claims')).stderr).toContain('Start the servers anyway?');
    expect(await run('open_files; record installed; confirm_lost_claims')).toMatchObject({ exitCode: 0 });
  });
});
