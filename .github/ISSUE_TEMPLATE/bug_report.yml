name: Bug report
description: Meridian did something wrong. Report a security flaw privately instead, as SECURITY.md describes.
labels: [bug]
body:
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: If clients got a wrong answer, include the output of `meridian explain` for the name.
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: How can we see it too?
      description: The commands and the configuration. Remove tokens, keys and passwords.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `meridian version`, and how you installed Meridian.
    validations:
      required: true
  - type: textarea
    id: cluster
    attributes:
      label: Cluster
      description: The output of `meridian cluster status` and `meridian cluster check`, and the nodes' logs around the time.
      render: text
