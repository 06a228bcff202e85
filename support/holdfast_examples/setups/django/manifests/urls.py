"""The admin site, the pages that are made there, and an answer for the probes. All views are Django's."""

from django.contrib import admin
from django.urls import include, path
from django.views.generic import TemplateView

urlpatterns = [
    path("admin/", admin.site.urls),
    path("pages/", include("django.contrib.flatpages.urls")),
    path("healthz", TemplateView.as_view(template_name="healthz.txt", content_type="text/plain")),
]
