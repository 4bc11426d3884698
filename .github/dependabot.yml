version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule:
      interval: weekly
    groups:
      minor:
        update-types: [minor, patch]
  # If an update changes the built UI, CI fails until someone runs `make ui` and commits web/ui/dist.zip.
  - package-ecosystem: npm
    directory: /web/ui
    schedule:
      interval: monthly
    groups:
      minor:
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
