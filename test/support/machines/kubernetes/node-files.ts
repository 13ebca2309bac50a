/** The configuration files of the node, and the kubeconfig files that lead to it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeCertificates } from '../../certificates.js';
import { PAUSE_IMAGE } from './images.js';

/** The node's address in the network of the pods. The DNS server listens there. */
export const GATEWAY = '10.244.0.1';
/** The name of the only context in each kubeconfig. */
export const CONTEXT = 'test';

const CONTAINERD = `version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${PAUSE_IMAGE}"
# Without CAP_SYS_RESOURCE, no process may lower an OOM score.
restrict_oom_score_adj = true
disable_apparmor = true
cni.bin_dir = "/usr/lib/cni"
cni.conf_dir = "/run/cni-config"
`;

const POD_NETWORK = {
  cniVersion: '0.4.0',
  name: 'pods',
  plugins: [
    {
      type: 'bridge',
      bridge: 'cni0',
      isDefaultGateway: true,
      hairpinMode: true,
      ipam: { type: 'host-local', subnet: '@NETWORK@/24' },
    },
  ],
};

const KUBELET = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  // The kubelet requires no login, so it listens only inside the node's container.
  address: '127.0.0.1',
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: 'AlwaysAllow' },
  // The kubelet must not change a setting of the machine's kernel.
  protectKernelDefaults: true,
  oomScoreAdj: 0,
  failSwapOn: false,
  failCgroupV1: false,
  resolvConf: '',
  clusterDNS: [GATEWAY],
  clusterDomain: 'cluster.local',
  // A full disk of the machine must not remove images or evict pods.
  imageGCHighThresholdPercent: 100,
  evictionHard: { 'memory.available': '1Mi' },
  podPidsLimit: 1024,
  // The kubelet renews its lease after a quarter of this time, which allows a short grace period.
  nodeLeaseDurationSeconds: 12,
};

/** The API server reaches a worker over the network, so this kubelet requires its certificate. */
const WORKER_KUBELET = {
  ...KUBELET,
  address: '0.0.0.0',
  authentication: {
    anonymous: { enabled: false },
    webhook: { enabled: false },
    x509: { clientCAFile: '/state/ca.pem' },
  },
};

export interface Login {
  /** The IP address of the API server. */
  readonly address: string;
  readonly token: string;
}

/** Writes a kubeconfig into the folder with the node's files, and returns its path. */
export function writeKubeconfig(folder: string, name: string, { address, token }: Login): string {
  const cluster = {
    server: `https://${address}:6443`,
    'tls-server-name': 'node',
    'certificate-authority-data': readFileSync(join(folder, 'ca.pem'), 'base64'),
  };
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': CONTEXT,
    clusters: [{ name: 'node', cluster }],
    users: [{ name, user: { token } }],
    contexts: [{ name: CONTEXT, context: { cluster: 'node', user: name } }],
  };
  const path = join(folder, `${name}.kubeconfig`);
  writeFileSync(path, JSON.stringify(config));
  return path;
}

/** Writes the files that inside/boot.sh reads. The token is that of the administrator. */
export function writeNodeFiles(folder: string, token: string): void {
  // Pods reach the API server at the first address of the services.
  makeCertificates(folder, ['node', '127.0.0.1', '10.96.0.1']);
  writeKubeconfig(folder, 'node', { address: '127.0.0.1', token });
  writeFileSync(join(folder, 'tokens.csv'), `${token},admin,admin,system:masters\n`);
  writeFileSync(join(folder, 'containerd.toml'), CONTAINERD);
  writeFileSync(join(folder, 'kubelet.json'), JSON.stringify(KUBELET));
  writeFileSync(join(folder, 'worker.json'), JSON.stringify(WORKER_KUBELET));
  writeFileSync(join(folder, 'pods.conflist'), JSON.stringify(POD_NETWORK));
}
