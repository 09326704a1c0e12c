# mypy: disable-error-code="import"
from django.contrib import admin
from django.contrib.auth.views import PasswordResetView
from django.contrib.staticfiles.views import serve
from django.urls import include, path
from django.views.generic import RedirectView

urlpatterns = [
    path("", RedirectView.as_view(url="/admin/")),
    # The admin's login page links to a view of this name.
    path("admin/password_reset/", PasswordResetView.as_view(), name="admin_password_reset"),
    path("admin/", admin.site.urls),
    path("accounts/", include("django.contrib.auth.urls")),
    path("static/<path:path>", serve, {"insecure": True}),
]
