"""Code, images and manifests that several example systems share."""
