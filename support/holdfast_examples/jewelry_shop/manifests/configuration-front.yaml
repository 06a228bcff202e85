# The nginx proxy's configuration. nginx-start replaces the names between @ signs.
apiVersion: v1
kind: ConfigMap
metadata:
  name: nginx-config
data:
  nginx.conf.template: |
    daemon off;
    worker_processes 1;
    pid /run/nginx/nginx.pid;
    error_log stderr warn;
    events { worker_connections 1024; }

    http {
      client_body_temp_path /run/nginx/body;
      proxy_temp_path /run/nginx/proxy;
      fastcgi_temp_path /run/nginx/fastcgi;
      uwsgi_temp_path /run/nginx/uwsgi;
      scgi_temp_path /run/nginx/scgi;
      server_tokens off;
      default_type text/plain;
      client_max_body_size 1m;
      # The ingress keeps idle connections for an hour. If nginx closed one first, a request in flight could fail,
      # and the ingress does not retry a sale.
      keepalive_timeout 2h;

      # The caller's request id if it looks like one, else a new one.
      map $http_x_request_id $rid {
        default $request_id;
        "~^[A-Za-z0-9_.-]{8,64}$" $http_x_request_id;
      }
      # Requests of the kubelet carry no id and are not logged.
      map "$http_x_request_id|$uri" $logged {
        default 1;
        "|/nginx-health" 0;
      }
      log_format json escape=json
        '{"ts": "$time_iso8601", "level": "INFO", "service": "nginx", "pod": "@POD_NAME@", "version": "@APP_VERSION@", '
        '"event": "request", "msg": "$request_method $uri $status", "request_id": "$rid", "method": "$request_method", '
        '"path": "$uri", "status": "$status", "duration_s": "$request_time", "upstream": "$upstream_addr", '
        '"upstream_status": "$upstream_status"}';
      access_log /dev/stdout json if=$logged;

      # The address is listed twice, so that a failed connection is retried. The Service then picks a pod again.
      upstream django {
        server django-service:80 max_fails=0;
        server django-service:80 max_fails=0;
      }

      # The default server, for requests with any other host name.
      server {
        listen 8080 default_server;
        location / { return 404; }
        location = /nginx-health { return 200 "ok\n"; }
        location = /nginx_status {
          stub_status;
          allow 127.0.0.1;
          allow @POD_IP@;
          deny all;
        }
      }

      server {
        listen 8080;
        server_name @SHOP_HOST@;
        location /metrics { return 404; }
        location / {
          proxy_pass http://django;
          proxy_connect_timeout 500ms;
          proxy_read_timeout 30s;
          # Never retry a request that was already sent, or a sale could be made twice.
          proxy_next_upstream error timeout;
          proxy_next_upstream_tries 2;
          proxy_set_header Host $host;
          proxy_set_header X-Request-ID $rid;
          proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
          proxy_set_header X-Forwarded-Proto $scheme;
          proxy_hide_header X-Request-ID;
          add_header X-Request-ID $rid always;
          error_page 502 504 =503 @unavailable;
        }
        location @unavailable {
          default_type application/json;
          add_header X-Request-ID $rid always;
          add_header Retry-After 1 always;
          return 503 '{"error": "shop_unavailable", "reason": "no application instance answers", "outcome": "unknown", "request_id": "$rid"}';
        }
      }
    }
