- names: [localhost/holdfast/kafka:1]
  containerfile: images/Containerfile
  maven: ["org.apache.kafka:kafka_2.13:4.3.1", "org.slf4j:slf4j-simple:1.7.36"]
  requirements: requirements.txt
