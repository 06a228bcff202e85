# One MariaDB server, without failover.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: mariadb
resources: [database.yaml]
configMapGenerator:
  - name: mariadb
    files: [../../../common/manifests/mariadb/my.cnf, ../../../common/manifests/mariadb/install.sh]
generatorOptions: {disableNameSuffixHash: true}
patches:
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: StatefulSet}
