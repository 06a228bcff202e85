- names: [localhost/holdfast/rabbitmq:1]
  containerfile: images/Containerfile
  conda: ["rabbitmq-server>=4.2,<4.3"]
