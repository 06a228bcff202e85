- common: [postgres, redis]
- names: [localhost/holdfast/django-admin:1]
  containerfile: ../django/images/Containerfile
  requirements: ../django/requirements.txt
