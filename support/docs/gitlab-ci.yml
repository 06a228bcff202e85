# Copy this job into .gitlab-ci.yml, and set these CI/CD variables:
#   HOLDFAST_SOURCE      the git URL of holdfast, with @COMMIT at its end. The name `holdfast` on PyPI is not ours.
#   HOLDFAST_KUBECONFIG  of type File: the kubeconfig
#   HOLDFAST_NOTIFY      masked, optional: the URL of a chat's webhook
holdfast:
  image: python:3.15
  resource_group: holdfast # one run at a time
  timeout: 2h
  script:
    - ': "${HOLDFAST_KUBECONFIG:?is not set, or is protected while this branch is not}"'
    - pip install --quiet "holdfast[report,mysql,mongodb,rabbitmq,kafka] @ git+${HOLDFAST_SOURCE:?}"
    # Before the job's own limit, so that faults are reverted and the report is uploaded.
    - timeout --preserve-status 110m holdfast test --junit --tags @smoke
  cache:
    key: holdfast-$CI_JOB_NAME_SLUG
    when: always
    paths: [reports/history.jsonl, reports/latest/outcomes.json]
  artifacts:
    when: always
    paths: [reports/latest/]
    reports:
      junit: reports/latest/TESTS-holdfast.xml
      metrics: reports/latest/metrics.prom # shown by GitLab Premium
