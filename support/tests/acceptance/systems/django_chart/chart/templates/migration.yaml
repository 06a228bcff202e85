apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      {{- include "django.pod" . | nindent 6 }}
            - {name: SUPERUSER_PASSWORD, valueFrom: {secretKeyRef: {name: postgres-secrets, key: superuser-password}}}
            - {name: ADMIN_PASSWORD, valueFrom: {secretKeyRef: {name: django-admin, key: password}}}
          args:
            - sh
            - -c
            - |
              {{- if .Release.IsInstall }}
              until DJANGO_SETTINGS_MODULE=settings python3 /etc/django/prepare.py; do sleep 2; done
              {{- end }}
              exec python3 -m django migrate --skip-checks banners {{ printf "%04d" (int .Values.version) }}
