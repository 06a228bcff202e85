#!/bin/bash
# Starts one member as both broker and controller. The first member also creates the sample topics, once.
set -euo pipefail

name=$HOSTNAME.kafka-headless.kafka.svc.cluster.local
plain=org.apache.kafka.common.security.plain.PlainLoginModule
member="$plain required username=\"member\" password=\"$MEMBER_PASSWORD\" user_member=\"$MEMBER_PASSWORD\";"
cat /etc/kafka/server.properties - > /tmp/server.properties <<END
node.id=${HOSTNAME##*-}
advertised.listeners=CLIENT://$name:9092,CONTROLLER://$name:9093,INTERNAL://$name:9094
listener.name.client.plain.sasl.jaas.config=$plain required user_app="$APP_PASSWORD";
listener.name.controller.plain.sasl.jaas.config=$member
listener.name.internal.plain.sasl.jaas.config=$member
END

java=(
    java -Xms64m -Xmx192m -Xss512k -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -XX:+ExitOnOutOfMemoryError
    -Dsun.net.inetaddr.ttl=1 -Dsun.net.inetaddr.negative.ttl=1 # a recreated pod has a new IP address
    -Dorg.slf4j.simpleLogger.defaultLogLevel=warn -Dorg.slf4j.simpleLogger.showDateTime=true
    -Dorg.slf4j.simpleLogger.log.org.apache.kafka.clients.NetworkClient=error # hides a stack trace per failed lookup
)
[[ -e /var/lib/kafka/data/meta.properties ]] ||
    "${java[@]}" kafka.tools.StorageTool format --cluster-id aG9sZGZhc3Qta2Fma2EtMQ --config /tmp/server.properties

prepared=/var/lib/kafka/prepared
[[ $HOSTNAME == *-0 ]] || touch $prepared
[[ -e $prepared ]] || (
    until (: > /dev/tcp/127.0.0.1/9092) 2> /dev/null && python3 /etc/kafka/prepare.py; do sleep 2; done
    touch $prepared
) &

exec "${java[@]}" kafka.Kafka /tmp/server.properties
