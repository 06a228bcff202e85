# The monolith's database lives only as long as its container runs.
volumes:
  monolith-data:
    driver_opts: {type: tmpfs, device: tmpfs, o: uid=10002}
