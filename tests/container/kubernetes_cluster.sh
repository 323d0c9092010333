#!/usr/bin/env bash
# A real one-node Kubernetes for kubernetes_test.py, built from packages. It uses no image registry and installs nothing.
#
#   kubernetes_cluster.sh DIR tools         fetch Kubernetes and etcd (conda-forge), and containerd, runc and the CNI plugins (Debian)
#   kubernetes_cluster.sh DIR up            start the cluster, and import the archives in DIR/images
#   kubernetes_cluster.sh DIR run COMMAND   run a command inside, such as: run kubectl get pods
#   kubernetes_cluster.sh DIR down          stop everything, and delete the cluster's state
#
# It needs root, micromamba, nft, openssl, python3 and cgroup v1. All files go into DIR. The cluster has its own network, mount,
# PID, IPC, UTS and cgroup namespaces, and no route out. Claims bind to local volumes, which belong to root like new disks.
set -euo pipefail

if (($# < 2)) || [[ ! $2 =~ ^(tools|up|init|run|down)$ ]]; then
  sed -n '2,10s/^# \?//p' "$0" >&2
  exit 2
fi

self=$(realpath -- "$0")
work=$(realpath -m -- "$1")
readonly self work state=$work/state root=$work/root node_ip=10.244.0.1 version=1.34 volumes=24
readonly controllers=(cpu cpuacct cpuset memory devices freezer blkio pids systemd)
export PATH=$work/k8s/bin:$root/usr/bin:$root/usr/sbin:$PATH KUBECONFIG=$state/kubeconfig KUBECACHEDIR=$state/cache

# await WHAT COMMAND...
await() {
  for _ in {1..300}; do
    if "${@:2}" >/dev/null 2>&1; then return; fi
    sleep 1
  done
  echo "waited 300 s for $1: see $state/log" >&2
  exit 1
}

tools() {
  [[ ! -x $work/k8s/bin/kubelet ]] || return 0
  mkdir -p "$work/debs"
  cd "$work/debs"
  apt-get download containerd runc containernetworking-plugins busybox-static
  for package in ./*.deb; do dpkg -x "$package" "$root"; done
  micromamba create -y -q -p "$work/k8s" -c conda-forge kubernetes-{server,node,client}="$version" etcd
}

configure() {
  local token
  token=$(openssl rand -hex 16)
  openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=kubernetes -keyout api.key -out api.crt \
    -addext "subjectAltName=IP:$node_ip,IP:10.96.0.1" 2>/dev/null
  echo "$token,admin,admin,system:masters" >tokens.csv
  cat >kubeconfig <<E
apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: admin}}]
users: [{name: admin, user: {token: "$token"}}]
clusters: [{name: test, cluster: {server: "https://$node_ip:6443", certificate-authority: "$state/api.crt"}}]
E
  cat >containerd.toml <<E
version = 2
[plugins."io.containerd.internal.v1.opt"]
path = "/var/lib/containerd/opt"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:test"
restrict_oom_score_adj = true # works without CAP_SYS_RESOURCE
disable_apparmor = true
cni = {bin_dir = "$root/usr/lib/cni", conf_dir = "$state/cni"}
E
  mkdir cni
  cat >cni/pods.conflist <<E
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
 "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "10.244.0.0/24"}}]}
E
  : >pods-resolv.conf
  printf 'nameserver %s\nsearch default.svc.cluster.local\n' "$node_ip" >resolv.conf
  cat >kubelet.yaml <<E
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
clusterDNS: [$node_ip]
clusterDomain: cluster.local
resolvConf: $state/pods-resolv.conf
volumePluginDir: /var/lib/kubelet/volume-plugins
makeIPTablesUtilChains: false
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 10Mi, nodefs.available: 0%, imagefs.available: 0%}
E
}

isolate() {
  mount -t tmpfs tmpfs /run
  mount --bind lib /var/lib
  mount --bind log /var/log
  mount --bind resolv.conf /etc/resolv.conf
  mount -t sysfs sysfs /mnt
  mount --move /mnt /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  for controller in "${controllers[@]}"; do
    mkdir "/sys/fs/cgroup/$controller"
    mount -t cgroup -o "${controller/systemd/none,name=systemd}" cgroup "/sys/fs/cgroup/$controller"
  done
  # The kubelet writes these settings, which apply to the whole machine. It gets private copies.
  for setting in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops,keys/root_maxkeys,keys/root_maxbytes}; do
    cat "/proc/sys/$setting" >"/run/${setting##*/}"
    mount --bind "/run/${setting##*/}" "/proc/sys/$setting"
  done
  mount --make-rshared /
  hostname node
  ip link set lo up
  ip link add cni0 address 02:00:00:00:00:01 type bridge
  ip address add "$node_ip/24" dev cni0
  ip link set cni0 up
  ip route add 10.96.0.0/16 dev cni0
  sysctl -qw net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1
}

start() { "$@" >"log/$1.log" 2>&1 & }

# Process 1 of the namespaces. When it ends, the kernel ends all others.
init() {
  if (($$ != 1)); then
    echo "only \`up\` may run \`init\`" >&2
    exit 2
  fi
  cd "$state"
  isolate
  start etcd --data-dir /run/etcd --unsafe-no-fsync
  start containerd --config containerd.toml
  start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$node_ip" --service-cluster-ip-range 10.96.0.0/16 \
    --tls-cert-file api.crt --tls-private-key-file api.key --token-auth-file tokens.csv --authorization-mode RBAC \
    --kubelet-preferred-address-types InternalIP --service-account-issuer https://kubernetes.default.svc \
    --service-account-key-file api.key --service-account-signing-key-file api.key
  await "the API server" kubectl get --raw /readyz
  start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --root-ca-file api.crt \
    --service-account-private-key-file api.key --flex-volume-plugin-dir /var/lib/kubelet/volume-plugins
  start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
  start kubelet --kubeconfig kubeconfig --config kubelet.yaml --node-ip "$node_ip"
  start kube-proxy --kubeconfig kubeconfig --proxy-mode nftables --cluster-cidr 10.244.0.0/24 --conntrack-max-per-core 0 --oom-score-adj 0
  start python3 "${self%/*}/cluster_dns.py" "$node_ip"
  while :; do
    sleep 3600 &
    wait $!
  done
}

run() {
  nsenter --target "$(<"$state/pid")" --net --mount --pid --uts --ipc --wdns="$PWD" \
    env -u http_proxy -u https_proxy -u HTTP_PROXY -u HTTPS_PROXY "$@"
}

# They are children of the caller's cgroups, so the caller's limits apply.
make_cgroups() {
  local parent
  for controller in "${controllers[@]}"; do
    parent=/sys/fs/cgroup/$controller$(grep -E "[:=]$controller:" /proc/self/cgroup | cut -d: -f3)
    mkdir "$parent/kubernetes-$$"
    echo "$parent/kubernetes-$$" >>"$state/cgroups"
    [[ $controller == cpuset ]] || continue
    for file in cpus mems; do cat "$parent/cpuset.$file" >"$parent/kubernetes-$$/cpuset.$file"; done
  done
}

make_volumes() {
  cat <<E
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
E
  for ((n = 1; n <= volumes; n++)); do
    install -d -m 755 "$state/volumes/v$n"
    install -d -m 700 "$state/volumes/v$n/lost+found"
    cat <<E
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: v$n}
spec:
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: local
  local: {path: $state/volumes/v$n}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
E
  done
}

up() {
  mkdir "$state" "$state/lib" "$state/log"
  touch "$state/cgroups"
  cd "$state"
  configure
  make_cgroups
  (
    while read -r group; do echo $BASHPID >"$group/cgroup.procs"; done <cgroups
    exec env -i PATH="$PATH" HOME="$state" unshare --net --mount --pid --ipc --uts --cgroup --fork --mount-proc "$self" "$work" init
  ) </dev/null >log/init.log 2>&1 &
  await "process 1" pgrep -P $!
  pgrep -P $! >pid
  await containerd test -s log/containerd.log
  await containerd run ctr version
  for archive in "$work"/images/*.tar; do run ctr -n k8s.io images import "$archive"; done
  await "the node" run kubectl wait --for=condition=Ready node/node
  await "the controllers" run kubectl get serviceaccount default
  make_volumes | run kubectl create -f - >/dev/null
  run kubectl get nodes
}

down() {
  [[ -d $state ]] || return 0
  local pid
  # After a reboot, the number may belong to another process.
  if [[ -s $state/pid ]] && pid=$(<"$state/pid") && grep -qsF "$(basename "$(head -1 "$state/cgroups")")" "/proc/$pid/cgroup"; then
    kill -KILL "$pid"
    await "the end of the cluster" test ! -e "/proc/$pid"
  fi
  while read -r group; do
    [[ ! -d $group ]] || await "the removal of $group" find "$group" -depth -type d -delete
  done <"$state/cgroups"
  rm -rf -- "$state"
}

case $2 in
  tools) tools ;;
  up) up ;;
  init) init ;;
  run) run "${@:3}" ;;
  down) down ;;
esac
