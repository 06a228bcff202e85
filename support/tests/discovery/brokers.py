"""RabbitMQ and Kafka as their charts and operators lay them out, with only what `discover` reads of that."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import product

from support.tests.discovery.arrangements import Json

READY = {"tcpSocket": {"port": 1}}


def _object(kind: str, name: str, **more: object) -> Json:
    api = {"StatefulSet": "apps/v1", "PodDisruptionBudget": "policy/v1"}.get(kind, "v1")
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name}, **more}


def secret(name: str, *keys: str) -> Json:
    return _object("Secret", name, stringData=dict.fromkeys(keys, "hunter2"))


def _config_map(name: str, **lines: object) -> Json:
    text = "".join(f"{key} = {value}\n" for key, value in lines.items())
    return _object("ConfigMap", name, data={"settings": text})


def _service(name: str, labels: Json, *ports: int) -> Json:
    listed = [{"name": f"p{port}", "port": port} for port in ports]
    return _object("Service", name, spec={"selector": labels, "ports": listed})


def _budget(name: str, labels: Json) -> Json:
    return _object("PodDisruptionBudget", name, spec={"maxUnavailable": 1, "selector": {"matchLabels": labels}})


def _pod_spec(image: str, ports: Iterable[int], env: Json, mounts: dict[str, Json]) -> Json:
    """Build a pod spec. An `env` value `<secret>/<key>` becomes a Secret reference. `mounts` maps paths to volumes."""

    def variable(name: str, value: str) -> Json:
        source, slash, key = value.partition("/")
        taken = {"valueFrom": {"secretKeyRef": {"name": source, "key": key}}}
        return {"name": name, **(taken if source and slash else {"value": value})}

    volumes = {f"v{number}": mount for number, mount in enumerate(mounts.items())}
    container = {
        "name": image.partition(":")[0].rpartition("/")[2],
        "image": image,
        "ports": [{"containerPort": port} for port in ports],
        "env": [variable(*item) for item in env.items()],
        "readinessProbe": dict(READY),
        "volumeMounts": [{"name": name, "mountPath": path} for name, (path, _) in volumes.items()],
    }
    return {"containers": [container], "volumes": [{"name": name, **volume} for name, (_, volume) in volumes.items()]}


def _statefulset(name: str, labels: Json, size: int, pod: Json, chart: str = "", **spec: object) -> Json:
    pod["containers"][0]["volumeMounts"].append({"name": "data", "mountPath": "/data"})
    claim = {"metadata": {"name": "data"}, "spec": {"resources": {"requests": {"storage": "8Gi"}}}}
    spec |= {"replicas": size, "selector": {"matchLabels": labels}, "volumeClaimTemplates": [claim]}
    body = _object("StatefulSet", name, spec={**spec, "template": {"metadata": {"labels": labels}, "spec": pod}})
    body["metadata"]["labels"] = {"helm.sh/chart": f"{chart}-1.0.0"} if chart else {}
    return body


def _projected_secret(name: str, **more: object) -> Json:
    return {"projected": {"sources": [{"secret": {"name": name, **more}}]}}


def bitnami_rabbitmq(size: int = 3) -> list[Json]:
    """Build the objects of Bitnami's RabbitMQ chart: rabbitmq.conf is in a Secret, and the pods start one by one."""
    labels = {"app.kubernetes.io/name": "rabbitmq"}
    env = {"RABBITMQ_USERNAME": "user", "RABBITMQ_PASSWORD_FILE": "/secrets/rabbitmq-password"}
    pod = _pod_spec("bitnami/rabbitmq:4.1", (5672, 25672, 15672), env, {"/secrets": _projected_secret("mq")})
    related = [secret("mq", "rabbitmq-password"), _service("mq", labels, 5672, 15672), _budget("mq", labels)]
    return [_statefulset("mq", labels, size, pod, "rabbitmq", podManagementPolicy="OrderedReady"), *related]


def cloudpirates_rabbitmq() -> list[Json]:
    """Build the objects of CloudPirates' RabbitMQ chart with three replicas, which by default do not form a
    cluster.
    """
    labels = {"app.kubernetes.io/name": "rabbitmq"}
    env = {"RABBITMQ_DEFAULT_USER": "admin", "RABBITMQ_DEFAULT_PASS": "mq/password"}
    pod = _pod_spec("rabbitmq:4.3-management", (5672, 15672), env, {"/etc/rabbitmq": {"configMap": {"name": "mq"}}})
    related = [
        secret("mq", "password"),
        _service("mq", labels, 5672),
        _config_map("mq", **{"listeners.tcp.default": 5672}),
    ]
    return [_statefulset("mq", labels, 3, pod, "rabbitmq", podManagementPolicy="Parallel"), *related]


def rabbitmq_operator(*ports: int) -> list[Json]:
    """Build the objects that the RabbitMQ cluster operator creates. They include no PodDisruptionBudget."""
    labels, file = {"app.kubernetes.io/name": "mq"}, "default_user.conf"
    user = _projected_secret("mq-default-user", items=[{"key": file, "path": file}])
    pod = _pod_spec("rabbitmq:4.2-management", (4369, *ports), {}, {f"/etc/rabbitmq/conf.d/11-{file}": user})
    pod["containers"][0]["volumeMounts"][0]["subPath"] = file
    servers = _statefulset("mq-server", labels, 3, pod, podManagementPolicy="Parallel")
    servers["metadata"]["ownerReferences"] = [{"kind": "RabbitmqCluster", "name": "mq"}]
    return [servers, secret("mq-default-user", "username", "password", file), _service("mq", labels, *ports)]


def bitnami_kafka(
    name: str = "ev", controllers: int = 3, brokers: int = 0, roles: str = "controller,broker"
) -> list[Json]:
    """Build the objects of Bitnami's Kafka chart, where only an init container reads the properties.

    `roles` are the process roles of the controllers.
    """
    selected = {"release": name} | ({} if "broker" in roles else {"app.kubernetes.io/component": "broker"})
    objects = [secret(f"{name}-users", "client-passwords"), _service(name, selected, 9092)]
    settings = {
        "controller.quorum.bootstrap.servers": f"{name}-controller-0.{name}-headless:9093",
        "controller.listener.names": "CONTROLLER",
        "inter.broker.listener.name": "INTERNAL",
        "listeners": "INTERNAL://:9094,CLIENT://:9092,CONTROLLER://:9093",
        "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT,CLIENT:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
    }
    parts = [("controller", controllers, roles)]
    if brokers:
        parts.append(("broker", brokers, "broker"))
    for part, size, part_roles in parts:
        part_name, labels = f"{name}-{part}", {"release": name, "app.kubernetes.io/component": part}
        env = {"KAFKA_CFG_PROCESS_ROLES": part_roles, "KAFKA_CLIENT_USERS": "user1,user2"}
        env["KAFKA_CLIENT_PASSWORDS_FILE"] = "/secrets/client-passwords"
        ports = (9092, 9094) if "broker" in part_roles else (9093,)
        pod = _pod_spec("bitnami/kafka:4.0", ports, env, {"/secrets": _projected_secret(f"{name}-users")})
        pod["volumes"].append({"name": "files", "configMap": {"name": part_name}})
        pod["initContainers"] = [{"name": "prepare", "volumeMounts": [{"name": "files", "mountPath": "/files"}]}]
        objects += [
            _statefulset(part_name, labels, size, pod, "kafka"),
            _config_map(part_name, **settings),
            _budget(part_name, labels),
        ]
    return objects


def strimzi(pools: dict[str, str], protocol: str = "PLAINTEXT", **more: object) -> list[Json]:
    """Build Strimzi's objects: three pods, each with a ConfigMap, for each pool (name -> roles) and for
    Kafka Connect.
    """
    cluster = {"strimzi.io/cluster": "ev"}
    objects = [
        _service("ev-kafka-bootstrap", cluster | {"strimzi.io/broker-role": "true"}, 9091, 9095),
        _budget("ev", cluster),
    ]
    settings = {
        "controller.listener.names": "CONTROLPLANE-9090",
        "inter.broker.listener.name": "REPLICATION-9091",
        "listeners": "CONTROLPLANE-9090://0.0.0.0:9090,REPLICATION-9091://0.0.0.0:9091,APPS-9095://0.0.0.0:9095",
        "listener.security.protocol.map": f"CONTROLPLANE-9090:SSL,REPLICATION-9091:SSL,APPS-9095:{protocol}",
        "listener.name.replication-9091.ssl.client.auth": "required",
        "sasl.enabled.mechanisms": "",
        **more,
    }
    for (pool, roles), number in product({**pools, "connect": ""}.items(), range(3)):
        name, is_broker = f"ev-{pool}-{number}", "broker" in roles
        mounts = {"/config": {"configMap": {"name": name}}, "/data": {"persistentVolumeClaim": {"claimName": name}}}
        pod = _object(
            "Pod", name, spec=_pod_spec("strimzi/kafka:4.3", (8443, 9091, 9095) if is_broker else (8443,), {}, mounts)
        )
        labels = {**cluster, "strimzi.io/pool-name": pool, "strimzi.io/broker-role": str(is_broker).lower()}
        pod["metadata"] |= {"labels": labels, "ownerReferences": [{"kind": "StrimziPodSet", "name": f"ev-{pool}"}]}
        objects += [
            pod,
            _config_map(name, **({"process.roles": roles, **settings} if roles else {"listeners": "http://:8083"})),
        ]
    return objects
