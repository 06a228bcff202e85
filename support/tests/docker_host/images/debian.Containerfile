# Stands in for debian:12-slim. Only the proxy setting is not in the public image.
FROM scratch
ADD root.tar /
COPY test-host-proxy /etc/apt/apt.conf.d/
RUN cd /etc/apt/apt.conf.d \
 && echo 'DPkg::Post-Invoke { "rm -f /var/cache/apt/archives/*.deb /var/cache/apt/*.bin"; };' > docker-clean \
 && echo 'Dir::Cache { pkgcache ""; srcpkgcache ""; };' >> docker-clean \
 && echo 'Acquire::GzipIndexes "true";' > docker-gzip-indexes \
 && echo 'Acquire::Languages "none";' > docker-no-languages \
 && echo 'Apt::AutoRemove::SuggestsImportant "false";' > docker-autoremove-suggests \
 && printf 'Types: deb\nURIs: http://deb.debian.org/%s\nSuites: %s\nComponents: main\nSigned-By: %s\n\n' \
      debian 'bookworm bookworm-updates' /usr/share/keyrings/debian-archive-keyring.gpg \
      debian-security bookworm-security /usr/share/keyrings/debian-archive-keyring.gpg \
      > /etc/apt/sources.list.d/debian.sources \
 && cd /etc/dpkg/dpkg.cfg.d \
 && mv 99mmdebstrap docker-apt-speedup \
 && printf 'path-exclude /usr/share/%s/*\n' doc info linda lintian/overrides locale man > docker \
 && echo 'path-include /usr/share/doc/*/copyright' >> docker \
 && printf '#!/bin/sh\nexit 101\n' > /usr/sbin/policy-rc.d \
 && chmod 755 /usr/sbin/policy-rc.d
CMD ["bash"]
