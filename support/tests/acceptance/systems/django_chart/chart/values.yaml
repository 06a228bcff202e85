image: localhost/holdfast/django-admin:1
version: 1   # of the application `banners`, and the number of its last migration
