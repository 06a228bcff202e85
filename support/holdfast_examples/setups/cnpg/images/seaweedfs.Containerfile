FROM localhost/holdfast/base:1
COPY conda/bin/weed /usr/local/bin/
COPY archive-start /usr/local/bin/
USER 10001
ENTRYPOINT ["/usr/bin/tini", "--"]
CMD ["archive-start"]
