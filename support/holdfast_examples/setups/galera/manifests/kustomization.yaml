# Three MariaDB Galera members, all of which accept writes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: galera
resources: [database.yaml]
configMapGenerator:
  - name: galera
    files:
      - ../../../common/manifests/mariadb/my.cnf
      - ../../../common/manifests/mariadb/install.sh
      - galera.cnf
      - member.py
generatorOptions: {disableNameSuffixHash: true}
patches:
  - path: ../../../common/manifests/pod-settings.yaml
    target: {kind: StatefulSet}
