# PostgreSQL with the programs by which CloudNativePG archives and restores. apt does not work in the server's trimmed image.
FROM localhost/holdfast/postgres:1 AS server
# buildah leaves the container of a stage without instructions mounted.
USER 0
FROM localhost/holdfast/base:1 AS barman
RUN apt-get update && apt-get install -y --no-install-recommends barman-cli-cloud python3-boto3 \
 && find /usr/lib/python3/dist-packages/botocore/data -mindepth 1 -maxdepth 1 -type d ! -name s3 -exec rm -r {} + \
 && python3 -m compileall -q -f --invalidation-mode unchecked-hash /usr/lib/python3/dist-packages
FROM server
COPY --from=barman /usr/lib/python3/dist-packages /usr/lib/python3/dist-packages
COPY --from=barman /usr/bin/barman-cloud-* /usr/bin/
# Patroni's packages would hide Debian's. The standard library is compiled once, not for every WAL segment.
ENV PYTHONPATH=
RUN python3 -m compileall -q -f --invalidation-mode unchecked-hash /usr/lib/python3.*
USER 10002
RUN barman-cloud-wal-archive --version
