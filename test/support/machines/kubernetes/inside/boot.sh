#!/bin/bash
# Process 1 of the node's container. It starts the programs of Kubernetes with the files in /state.
# A worker gets its name as the argument, and runs only pods.
set -euo pipefail
export PATH=/opt/kubernetes/bin:$PATH
cd /state
read -r address _ < <(hostname -i)

start() {
  "$@" >"/var/log/${1##*/}.log" 2>&1 &
}

prepare_cgroups() {
  for folder in /sys/fs/cgroup /sys/fs/cgroup/*; do
    if mountpoint --quiet "$folder"; then mount -o remount,bind,rw "$folder"; fi
  done
  # In version 2, only a cgroup without processes can pass controllers on to its children.
  if [[ -f /sys/fs/cgroup/cgroup.controllers ]]; then
    mkdir /sys/fs/cgroup/init
    echo $$ >/sys/fs/cgroup/init/cgroup.procs
    sed -E 's/(\w+)/+\1/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
  fi
}

# The kubelet requires these values, and would set them for the whole machine. It sees copies instead.
imitate_kernel_setting() {
  local name=$1 value=$2
  local copy=/run/${name//\//.}
  echo "$value" >"$copy"
  mount --bind "$copy" "/proc/sys/$name"
}

mount --make-rshared /
prepare_cgroups
imitate_kernel_setting vm/overcommit_memory 1
imitate_kernel_setting vm/panic_on_oom 0
imitate_kernel_setting kernel/panic 10
imitate_kernel_setting kernel/panic_on_oops 1
imitate_kernel_setting kernel/keys/root_maxkeys 1000000
imitate_kernel_setting kernel/keys/root_maxbytes 25000000

ip link add cni0 type bridge
ip address add "$GATEWAY/24" dev cni0
ip link set cni0 up

mkdir /run/cni-config
sed "s/@NETWORK@/${GATEWAY%.*}.0/" pods.conflist >/run/cni-config/pods.conflist
start containerd --config containerd.toml

if (($# > 0)); then
  until ctr version >/dev/null 2>&1; do sleep 0.3; done
  start kubelet --kubeconfig admin.kubeconfig --config worker.json --hostname-override "$1" --node-ip "$address"
  wait
  exit
fi

# Without this variable, older releases of etcd do not start on Arm.
ETCD_UNSUPPORTED_ARCH=arm64 start etcd --data-dir /run/etcd --unsafe-no-fsync \
  --heartbeat-interval 20 --election-timeout 100
start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$address" \
  --tls-cert-file cert.pem --tls-private-key-file key.pem --token-auth-file tokens.csv --authorization-mode RBAC \
  --service-account-key-file cert.pem --service-account-signing-key-file key.pem \
  --service-account-issuer https://node.invalid --service-cluster-ip-range 10.96.0.0/24 \
  --kubelet-preferred-address-types Hostname --kubelet-client-certificate cert.pem --kubelet-client-key key.pem

until kubectl --kubeconfig node.kubeconfig get --raw /readyz >/dev/null 2>&1; do sleep 0.3; done

start kubelet --kubeconfig node.kubeconfig --config kubelet.json --hostname-override localhost --node-ip "$address"
start kube-controller-manager --kubeconfig node.kubeconfig --leader-elect=false --secure-port 0 \
  --root-ca-file cert.pem --node-monitor-grace-period "$NODE_GRACE_PERIOD" --node-monitor-period 500ms --kube-api-qps 200 \
  --node-eviction-rate 10 --unhealthy-zone-threshold 1
start kube-scheduler --kubeconfig node.kubeconfig --leader-elect=false --secure-port 0
# With these zeros, kube-proxy leaves the connection tracking of the machine as it is.
start kube-proxy --kubeconfig node.kubeconfig --hostname-override localhost --conntrack-max-per-core 0 \
  --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
NODE_EXTRA_CA_CERTS=cert.pem start /opt/node /opt/inside/dns.mjs
wait
