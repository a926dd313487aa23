# Three weft nodes for Kubernetes. Change the addresses, the size of the disks and the image, then:
#
#   kubectl create secret generic weft --from-literal=cluster="$(openssl rand -hex 32)"
#   kubectl apply -f kubernetes.yaml
#   kubectl rollout status statefulset/weft
#   kubectl exec weft-0 -- weft link /data          # the manager's link
apiVersion: v1
kind: Service
metadata:
  name: weft
spec:
  selector: {app: weft}
  ports:
  - {name: http, port: 80, targetPort: http}
---
# Names for the nodes, such as weft-0.weft-nodes. They must exist before a node is ready.
apiVersion: v1
kind: Service
metadata:
  name: weft-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: weft}
  ports:
  - {name: gossip, port: 9339}
  - {name: pull, port: 9341}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: weft
spec:
  serviceName: weft-nodes
  replicas: 3
  # New nodes start a cluster only when all nodes in WEFT_JOIN have answered, so these must start together.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: weft}
  template:
    metadata:
      labels: {app: weft}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9340"
    spec:
      terminationGracePeriodSeconds: 15
      automountServiceAccountToken: false
      # Without the next line, Kubernetes sets variables such as WEFT_PORT, and weft refuses unknown variables.
      enableServiceLinks: false
      securityContext:
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {app: weft}
      containers:
      - name: weft
        image: registry.example.org/weft:latest
        env:
        - name: WEFT_NODE
          valueFrom:
            fieldRef: {fieldPath: metadata.name}
        - {name: WEFT_GOSSIP, value: "tcp://0.0.0.0:9339"}
        - {name: WEFT_ANNOUNCE, value: "tcp://$(WEFT_NODE).weft-nodes:9339"}
        - {name: WEFT_JOIN, value: "tcp://weft-0.weft-nodes:9339 tcp://weft-1.weft-nodes:9339"}
        - {name: WEFT_CLUSTER_KEY_FILE, value: "/run/secrets/weft/cluster"}
        - {name: WEFT_PUBLIC_URL, value: "https://docs.example.org"}
        # The addresses of your ingress controller.
        - {name: WEFT_TRUST_PROXY, value: "10.0.0.0/8"}
        ports:
        - {name: http, containerPort: 9338}
        - {name: gossip, containerPort: 9339}
        - {name: admin, containerPort: 9340}
        - {name: pull, containerPort: 9341}
        readinessProbe:
          httpGet: {path: /readyz, port: admin}
          periodSeconds: 2
        # Only this probe restarts a node. A full disk or a lost link must not.
        livenessProbe:
          httpGet: {path: /healthz, port: admin}
          initialDelaySeconds: 30
          periodSeconds: 10
          failureThreshold: 6
        resources:
          requests: {cpu: 500m, memory: 1Gi}
          limits: {memory: 1Gi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: keys, mountPath: /run/secrets/weft, readOnly: true}
      volumes:
      - name: keys
        secret: {secretName: weft, defaultMode: 0440}
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 10Gi}
---
# Only one node at a time may be down for upgrades and repairs.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: weft
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: weft}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: weft
  annotations:
    # For the ingress controller of the nginx project: large documents, and connections that stay open.
    nginx.ingress.kubernetes.io/proxy-body-size: 64m
    nginx.ingress.kubernetes.io/proxy-read-timeout: "120"
spec:
  tls:
  - {hosts: [docs.example.org], secretName: docs-tls}
  rules:
  - host: docs.example.org
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: weft
            port: {name: http}
