"""URLs for the admin site, its flat pages, the reports, and the health check."""

from django.contrib import admin
from django.urls import include, path
from django.views.generic import TemplateView

import reports

urlpatterns = [
    path("admin/", admin.site.urls),
    path("reports/", admin.site.admin_view(reports.order)),
    path("reports/<name>/", admin.site.admin_view(reports.progress)),
    path("pages/", include("django.contrib.flatpages.urls")),
    path("healthz", TemplateView.as_view(template_name="healthz.txt", content_type="text/plain")),
]
