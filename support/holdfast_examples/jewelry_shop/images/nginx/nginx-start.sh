#!/bin/bash
# Renders the nginx configuration and starts nginx. It waits for the application's DNS name, or nginx would exit.
set -euo pipefail

sed -e "s/@SHOP_HOST@/$SHOP_HOST/g" -e "s/@POD_NAME@/$POD_NAME/g" -e "s/@POD_IP@/$POD_IP/g" \
  -e "s/@APP_VERSION@/$APP_VERSION/g" /etc/nginx-template/nginx.conf.template >/run/nginx/nginx.conf
until getent hosts django-service >/dev/null; do sleep 0.5; done # seconds between DNS queries
exec nginx -e stderr -c /run/nginx/nginx.conf
