// The files of the soak run that must pass before a release. docs/development/testing.md says how they are chosen.

const FILES_BY_DANGER = {
  lostWrites: ['soak/lost-data', 'soak/lost-majority', 'soak/recovery-ledger', 'soak/rescue', 'soak/runbook-hosts'],
  secondHolder: [
    'e2e/lock/failures',
    'e2e/lock/without-proc',
    'soak/contenders',
    'soak/disputed-leader',
    'soak/last-sequence-number',
    'soak/stop-first',
  ],
  unauthorizedAccess: ['e2e/cluster/secure', 'e2e/ui/secrets', 'soak/listening-ports', 'soak/revocation'],
  brokenCompatibility: [
    'e2e/cluster/released-ensemble',
    'e2e/cluster/released-runbook',
    'e2e/containers/released-containers',
    'e2e/znode/released-data',
  ],
};

export const GATE_FILES = Object.values(FILES_BY_DANGER)
  .flat()
  .map((name) => `test/${name}.test.ts`);
