"""Makes every page depend on the table that the migrations change."""

from banners.models import Banner


def add_banner(get_response):
    """Send the banner's text in a header of every response, except that of the health check."""

    def respond(request):
        if request.path == "/healthz":
            return get_response(request)
        banner = Banner.objects.get()
        response = get_response(request)
        response["X-Banner"] = banner.text
        return response

    return respond
