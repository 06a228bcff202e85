{{/* The pod spec that the website and the migration share. It ends inside the container, so that each can add keys. */}}
{{- define "django.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
volumes:
  - {name: settings, configMap: {name: django-settings}}
  - {name: banners, configMap: {name: banners}}
  - {name: migrations, configMap: {name: banners-migrations}}
containers:
  - name: django
    image: {{ .Values.image }}
    imagePullPolicy: Never
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
    volumeMounts:
      - {name: settings, mountPath: /etc/django}
      - {name: banners, mountPath: /opt/packages/banners}
      - {name: migrations, mountPath: /opt/packages/banners_migrations}
    resources:
      requests: {cpu: 100m, memory: 96Mi}
      limits: {memory: 320Mi}
    env:
      - {name: APP_VERSION, value: {{ quote .Values.version }}}
      - {name: DJANGO_SETTINGS_MODULE, value: banners.settings}
      - {name: POSTGRES_HOST, value: orders-db}
      - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: django, key: database-password}}}
      - {name: REDIS_HOST, value: redis}
      - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: redis, key: password}}}
      - {name: SECRET_KEY, valueFrom: {secretKeyRef: {name: django, key: secret-key}}}
{{- end }}
