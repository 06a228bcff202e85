"""The store plugin for Apache Kafka in KRaft mode, with combined or dedicated controllers."""
