- common: [postgres, redis]
- names: [localhost/holdfast/django-admin:1]
  containerfile: images/Containerfile
  requirements: requirements.txt
