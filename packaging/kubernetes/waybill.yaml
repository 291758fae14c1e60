# For clients: any node that is ready.
apiVersion: v1
kind: Service
metadata: {name: waybill}
spec:
  selector: {app.kubernetes.io/name: waybill}
  ports:
    - {name: rpc, port: 7411}
    - {name: https, port: 7413}
    - {name: amqps, port: 5671}
    - {name: kafka, port: 9092}
---
# A name for each node. Nodes must find each other before they are ready, and while they wait to stop.
apiVersion: v1
kind: Service
metadata: {name: nodes}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: waybill}
  ports:
    - {name: rpc, port: 7411}
    - {name: links, port: 7412}
    - {name: metrics, port: 7414}
    - {name: kafka, port: 9092}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: waybill}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: waybill}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: waybill}
spec:
  serviceName: nodes
  # Run `waybill node remove` before lowering this.
  replicas: 3
  # Ordered starts can deadlock after a full stop, and this field cannot be changed later.
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels: {app.kubernetes.io/name: waybill}
  template:
    metadata:
      labels: {app.kubernetes.io/name: waybill}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: waybill}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: waybill}
      # The wait of preStop, and a minute to stop.
      terminationGracePeriodSeconds: 360
      containers:
        - name: waybill
          image: waybill
          env:
            - name: WAYBILLD_NODE_ID
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - name: WAYBILLD_NODE_ACTOR_ADVERTISE
              value: $(WAYBILLD_NODE_ID).nodes.$(POD_NAMESPACE).svc
            - name: WAYBILLD_KAFKA_ADVERTISE
              value: $(WAYBILLD_NODE_ACTOR_ADVERTISE):9092
            - name: WAYBILLD_COORDINATOR_SERVERS
              value: zookeeper-0.zookeeper.$(POD_NAMESPACE).svc:2181,zookeeper-1.zookeeper.$(POD_NAMESPACE).svc:2181,zookeeper-2.zookeeper.$(POD_NAMESPACE).svc:2181
            - name: WAYBILLD_TLS_DIRECTORY
              value: /etc/waybill/tls/$(WAYBILLD_NODE_ID)
            # For the command line in `kubectl exec`.
            - name: WAYBILL_CA
              value: $(WAYBILLD_TLS_DIRECTORY)/ca.crt
            - name: WAYBILLD_HTTP_HOSTS
              value: waybill.$(POD_NAMESPACE).svc
            - {name: WAYBILLD_HTTP_PROBE_LISTEN, value: "*:7414"}
            - {name: WAYBILLD_AMQP_TLS_LISTEN, value: "*:5671"}
            # `kubectl port-forward` and sidecars connect over loopback, which must not make them administrators.
            - {name: WAYBILLD_NET_LOCAL_LOGINS, value: socket}
            - {name: WAYBILLD_NET_SOCKET, value: /run/waybill/waybill.sock}
          ports:
            - {name: rpc, containerPort: 7411}
            - {name: links, containerPort: 7412}
            - {name: https, containerPort: 7413}
            - {name: metrics, containerPort: 7414}
            - {name: amqps, containerPort: 5671}
            - {name: kafka, containerPort: 9092}
          # `live` answers 200 throughout a recovery, however long it takes.
          startupProbe:
            httpGet: {path: /health/live, port: metrics}
            periodSeconds: 2
            failureThreshold: 30
          livenessProbe:
            httpGet: {path: /health/live, port: metrics}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /health/ready, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
          # A node that is ready may not be in sync yet, so the next one waits here.
          lifecycle:
            preStop:
              exec:
                command: [waybill, node, can-stop, --wait, 5m, --http, "127.0.0.1:7414"]
          # The node's caches and buffers take up to half of the memory limit.
          resources:
            requests: {cpu: 500m, memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/waybill}
            - {name: run, mountPath: /run/waybill}
            - {name: tls, mountPath: /etc/waybill/tls, readOnly: true}
      volumes:
        - name: run
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
        - name: tls
          secret:
            secretName: waybill-tls
            # A node refuses keys that everybody can read.
            defaultMode: 0440
            items:
              - {key: ca.crt, path: waybill-0/ca.crt}
              - {key: zookeeper.secret, path: waybill-0/zookeeper.secret}
              - {key: waybill-0.crt, path: waybill-0/node.crt}
              - {key: waybill-0.key, path: waybill-0/node.key}
              - {key: ca.crt, path: waybill-1/ca.crt}
              - {key: zookeeper.secret, path: waybill-1/zookeeper.secret}
              - {key: waybill-1.crt, path: waybill-1/node.crt}
              - {key: waybill-1.key, path: waybill-1/node.key}
              - {key: ca.crt, path: waybill-2/ca.crt}
              - {key: zookeeper.secret, path: waybill-2/zookeeper.secret}
              - {key: waybill-2.crt, path: waybill-2/node.crt}
              - {key: waybill-2.key, path: waybill-2/node.key}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
