#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Starts a Kubernetes cluster of one node, and runs a command beside it: kubernetes_node.sh FOLDER COMMAND...
#
# kubernetes.py runs this as the first process of new namespaces, so everything ends with the command, and no setting of
# the machine changes. The cluster has CoreDNS, Traefik for ingresses, local disks, and a registry.example.org.
set -euo pipefail
folder=$1 address=10.200.0.1
shift
cd "$folder"
mkdir cni disks log
export KUBECONFIG=$folder/kubeconfig SSL_CERT_FILE=$folder/tls.crt HOME=$folder

# Starts a program in the background, with a log of its own.
start() { "$@" >"log/$1" 2>&1 & }

# Repeats a command until it succeeds, for at most five minutes.
await() {
  local deadline=$((SECONDS + 300))
  until "$@" >log/await 2>&1; do
    [ $SECONDS -lt $deadline ] || { tail -n 5 log/* >&2; echo "this never succeeded: $*" >&2; exit 1; }
    sleep 0.5
  done
}

# Shows this namespace a private file instead of one of the machine: replace PATH TEXT
replace() {
  local file
  file=$(mktemp -p .)
  echo "$2" >"$file"
  mount --bind "$file" "$1"
}

machine() {
  local path
  hostname node
  ip link set lo up
  ip link add eth0 type bridge
  ip addr add $address/24 dev eth0
  ip link set eth0 up
  ip route add default dev eth0
  for path in /run /var/log /var/lib; do mount -t tmpfs none $path; done
  # The kubelet would tune the whole kernel. It finds its values set already.
  for path in /proc/sys/{kernel,vm,fs}; do mount --bind -o ro $path $path; done
  replace /proc/sys/kernel/panic 10
  replace /proc/sys/kernel/panic_on_oops 1
  replace /proc/sys/vm/overcommit_memory 1
  replace /etc/hosts "127.0.0.1 localhost"$'\n'"$address node docs.example.org"$'\n'"127.0.0.2 registry.example.org"
  mount --make-rshared /
  openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt -subj /CN=example.org \
    -addext "subjectAltName=DNS:docs.example.org,DNS:registry.example.org,IP:$address" 2>/dev/null
}

control_plane() {
  token=$(openssl rand -hex 16)
  echo "$token,admin,1,system:masters" >tokens
  cat >kubeconfig <<EOT
clusters: [{name: test, cluster: {server: "https://$address:6443", certificate-authority: $folder/tls.crt}}]
users: [{name: test, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test
EOT
  chmod 600 kubeconfig
  start etcd --data-dir etcd --unsafe-no-fsync
  start kube-apiserver --etcd-servers=http://127.0.0.1:2379 --tls-cert-file=tls.crt --tls-private-key-file=tls.key \
    --token-auth-file=tokens --authorization-mode=AlwaysAllow --advertise-address=$address \
    --service-cluster-ip-range=10.96.0.0/16 --service-account-key-file=tls.key \
    --service-account-signing-key-file=tls.key --service-account-issuer=https://node \
    --kubelet-preferred-address-types=InternalIP --feature-gates=MutatingAdmissionPolicy=true \
    --runtime-config=admissionregistration.k8s.io/v1beta1=true
  await kubectl get --raw /readyz
  start kube-controller-manager --kubeconfig=kubeconfig --leader-elect=false --secure-port=0 \
    --service-account-private-key-file=tls.key
  start kube-scheduler --kubeconfig=kubeconfig --leader-elect=false --secure-port=0
}

runtime() {
  cat >cni/pods.conflist <<EOT
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isGateway": true,
 "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "10.244.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
EOT
  cat >containerd.toml <<EOT
version = 2
root = "$folder/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "docker.io/library/pause:1"
  restrict_oom_score_adj = true
  disable_apparmor = true
  disable_hugetlb_controller = true
  cni = { bin_dir = "/usr/lib/cni", conf_dir = "$folder/cni" }
EOT
  cat >registry.yaml <<EOT
version: 0.1
storage: {filesystem: {rootdirectory: $folder/registry}}
http: {addr: "127.0.0.2:443", tls: {certificate: tls.crt, key: tls.key}}
EOT
  start containerd -c containerd.toml
  start docker-registry serve registry.yaml
  # The image that holds each pod's namespaces.
  printf '%s\n' '#include <signal.h>' '#include <unistd.h>' \
    'int main(void) { signal(SIGTERM, _exit); for (;;) pause(); }' | cc -static -x c -o pause -
  tar -cf layer.tar pause
  cat >config.json <<EOT
{"architecture": "$(dpkg --print-architecture)", "os": "linux", "config": {"Entrypoint": ["/pause"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum layer.tar | cut -c 1-64)"]}}
EOT
  echo '[{"Config": "config.json", "RepoTags": ["pause:1"], "Layers": ["layer.tar"]}]' >manifest.json
  await ctr version
  tar -cf - config.json layer.tar manifest.json | ctr -n k8s.io images import - >/dev/null
}

node() {
  cat >kubelet.yaml <<EOT
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
failSwapOn: false
failCgroupV1: false
cgroupsPerQOS: false
enforceNodeAllocatable: []
oomScoreAdj: 0
evictionHard: {nodefs.available: "0%"}
imageGCHighThresholdPercent: 100
localStorageCapacityIsolation: false
clusterDNS: [$address]
clusterDomain: cluster.local
resolvConf: ""
EOT
  cat >Corefile <<EOT
cluster.local {
  bind $address
  kubernetes {
    kubeconfig $KUBECONFIG
  }
}
EOT
  start kubelet --config=kubelet.yaml --kubeconfig=kubeconfig --root-dir="$folder/kubelet" --node-ip=$address
  start kube-proxy --kubeconfig=kubeconfig --cluster-cidr=10.244.0.0/24 --masquerade-all --oom-score-adj=0 \
    --conntrack-max-per-core=0 --conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0
  start coredns
  start traefik --entrypoints.https.address=$address:443 --entrypoints.https.http.tls \
    --providers.kubernetesingress --global.checknewversion=false --accesslog.filters.statuscodes=500-599
}

# Prints disks that bind when a pod needs them, as in most clouds, and a policy that lets nine nodes fit on any machine.
objects() {
  local n
  cat <<EOT
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata: {name: small}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}
  reinvocationPolicy: Never
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: >
        [JSONPatch{op: "add", path: "/spec/containers/0/resources/requests", value: {"cpu": "100m", "memory": "32Mi"}}]
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: {name: small}
spec: {policyName: small}
EOT
  for n in $(seq 30); do
    mkdir "disks/$n"
    cat <<EOT
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk-$n}
spec:
  capacity: {storage: 50Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: local
  local: {path: $folder/disks/$n}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}
EOT
  done
}

machine
runtime
control_plane
node
objects | kubectl apply -f - >/dev/null
await kubectl wait --for=condition=Ready node/node
await kubectl get serviceaccount default
"$@"
