# Three nodes and three ZooKeeper servers. docs/containers.md says how to build the images and create certs/.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: waybill
resources: [namespace.yaml, zookeeper.yaml, waybill.yaml]

# No image is published: name the registry that you have pushed yours to.
images:
  - {name: waybill, newName: registry.example.org/waybill, newTag: 0.4.0}
  - {name: waybill-zookeeper, newName: registry.example.org/waybill-zookeeper, newTag: 0.4.0}

# Without certs/ca.key, which must stay out of the cluster.
secretGenerator:
  - name: waybill-tls
    # Nodes reload renewed certificates, so a change need not restart them.
    options: {disableNameSuffixHash: true}
    files:
      - certs/waybill-0/ca.crt
      - certs/waybill-0/zookeeper.secret
      - waybill-0.crt=certs/waybill-0/node.crt
      - waybill-0.key=certs/waybill-0/node.key
      - waybill-1.crt=certs/waybill-1/node.crt
      - waybill-1.key=certs/waybill-1/node.key
      - waybill-2.crt=certs/waybill-2/node.crt
      - waybill-2.key=certs/waybill-2/node.key
