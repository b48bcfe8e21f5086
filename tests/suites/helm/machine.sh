#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# machine.sh WORK NUMBER: process 1 of one machine of the test cluster, in namespaces that cluster.py has created.
# Machine 0 is the control plane, and the others are nodes. The machine can write only to WORK.
set -euo pipefail
work=$1 number=$2 name=machine-$2
[[ $$ == 1 ]] || { echo "machine.sh runs only in namespaces of its own" >&2; exit 1; }

isolate() {
    local controller pair other
    mount --bind "$work" "$work"
    cd "$work/$name"
    mkdir -p lib log
    # The copy of another program's mount would keep its disk busy.
    for other in $(findmnt -rno TARGET | grep -E '^/(tmp|mnt|var/tmp)/' | sort -r); do
        [[ $work/ == "$other"/* || $0 == "$other"/* ]] || umount -l "$other" || true
    done
    mount -t tmpfs run /run
    mount --bind lib /var/lib
    mount --bind log /var/log
    mkdir -p "$(dirname "$(readlink -m /etc/resolv.conf)")"
    [[ -e /etc/resolv.conf ]] || touch /etc/resolv.conf
    mount --bind "$work/resolv.conf" /etc/resolv.conf
    mount --bind /dev/null /dev/kmsg
    umount -l /sys
    mount -t sysfs -o ro sysfs /sys
    mount -t tmpfs cgroup /sys/fs/cgroup
    for controller in $CONTROLLERS; do
        mkdir "/sys/fs/cgroup/${controller#name=}"
        mount -t cgroup -o "${controller/#name=/none,name=}" cgroup "/sys/fs/cgroup/${controller#name=}"
    done
    # The kubelet would write these settings of the whole kernel, unless it finds its own values there.
    mount --bind /proc/sys/net /proc/sys/net
    mount --rbind /proc/sys /proc/sys
    mount -o remount,bind,ro /proc/sys
    for pair in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
        kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
        echo "${pair#*=}" >"/run/${pair//[\/=]/-}"
        mount --bind "/run/${pair//[\/=]/-}" "/proc/sys/${pair%=*}"
    done
    mount -o remount,bind,ro /
    mount --make-rshared /
    hostname "$name"
    ip link set lo up
    export TMPDIR=/run HOME=/run
}

start() { "$@" >"$1.log" 2>&1 & }

control_plane() {
    local key=$work/key.pem certificate=$work/certificate.pem
    ip link add bridge address 02:00:00:00:00:01 type bridge
    ip address add 10.200.0.1/24 dev bridge
    ip link set bridge up
    touch isolated
    start etcd --data-dir /run/etcd --unsafe-no-fsync --heartbeat-interval 1000 --election-timeout 5000
    start kube-apiserver --etcd-servers=http://127.0.0.1:2379 --bind-address=10.200.0.1 --advertise-address=10.200.0.1 \
        --tls-cert-file="$certificate" --tls-private-key-file="$key" --token-auth-file="$work/tokens" \
        --authorization-mode=RBAC --service-cluster-ip-range=10.96.0.0/16 --service-account-key-file="$key" \
        --service-account-signing-key-file="$key" --service-account-issuer=https://kubernetes.default.svc \
        --kubelet-preferred-address-types=InternalIP --feature-gates=PodTopologyLabelsAdmission=true
    until kubectl get --raw /readyz >/dev/null 2>&1; do sleep 2; done
    start kube-controller-manager --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 \
        --root-ca-file="$certificate" --service-account-private-key-file="$key"
    start kube-scheduler --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0
    # The first block has the cache of kubeadm's configuration. Tests that need none use names in the second.
    cat >Corefile <<END
.:53 {
    kubernetes cluster.local {
        kubeconfig $KUBECONFIG test
        ttl 30
    }
    cache 30
}
$(for namespace in $UNCACHED_NAMESPACES; do echo -n "$namespace.svc.cluster.local:53 "; done){
    kubernetes cluster.local {
        kubeconfig $KUBECONFIG test
        ttl 0
    }
}
END
    start coredns -conf Corefile
}

node_network() {
    local other
    until ip link show eth0 >/dev/null 2>&1; do sleep 0.2; done
    ip link set eth0 address "02:00:00:00:00:1$number" up
    ip address add "10.200.0.1$number/24" dev eth0
    ip route add default via 10.200.0.1
    echo 1 >/proc/sys/net/ipv4/ip_forward
    # As with most network plugins, nothing responds at the address of a pod that has ended, or of a dead machine.
    ip route add blackhole "10.201.$number.0/24"
    for other in $(seq "$NODES"); do
        ((other != number)) || continue
        ip neighbour add "10.200.0.1$other" lladdr "02:00:00:00:00:1$other" dev eth0
        ip route add "10.201.$other.0/24" via "10.200.0.1$other"
    done
    mkdir cni
    cat >cni/pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "ptp",
  "ipam": {"type": "host-local", "subnet": "10.201.$number.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
END
}

node() {
    local socket=$PWD/containerd.sock
    touch isolated
    node_network
    cat >containerd.toml <<END
version = 2
root = "/var/lib/containerd"
state = "/run/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs",
    "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.devmapper"]
grpc.address = "$socket"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "registry.test/sandbox:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$PWD/cni"}
END
    cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix://$socket
cgroupDriver: cgroupfs
oomScoreAdj: 0
maxOpenFiles: 20000
failSwapOn: false
resolvConf: ""
clusterDNS: [10.200.0.1]
clusterDomain: cluster.local
volumePluginDir: /run/volume-plugins
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
syncFrequency: 15s
END
    start containerd --config containerd.toml
    until [[ -S $socket ]]; do sleep 0.2; done
    ctr --address "$socket" --namespace k8s.io images import "$work/images.tar"
    # The last node is for clients.
    start kubelet --config kubelet.yaml --kubeconfig "$KUBECONFIG" --containerd "$socket" --node-ip "10.200.0.1$number" \
        --node-labels "topology.kubernetes.io/zone=zone-$number" --housekeeping-interval 60s \
        --register-with-taints "$( ((number < NODES)) || echo clients=only:NoSchedule)"
    start kube-proxy --kubeconfig "$KUBECONFIG" --cluster-cidr=10.201.0.0/16 --conntrack-max-per-core=0 \
        --conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0 --oom-score-adj=0
}

isolate
if ((number == 0)); then control_plane; else node; fi
wait
