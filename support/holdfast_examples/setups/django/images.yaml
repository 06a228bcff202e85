- common: [postgres, redis]
- names: [docker.io/holdfast/django-admin:1]
  containerfile: images/Containerfile
  requirements: requirements.txt
