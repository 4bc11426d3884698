# Runs drill.sh. Add this job to .gitlab-ci.yml, set MERIDIAN_ADDR and MERIDIAN_TOKEN in the project's CI/CD settings,
# and create a pipeline schedule.
drill:
  rules: [{if: $CI_PIPELINE_SOURCE == "schedule"}]
  resource_group: drill
  timeout: 90m
  script: sh drill.sh weekly
  artifacts:
    when: always
    reports: {junit: drill.xml}
