version: 2
updates:
  # The build bundles many of the devDependencies, so their faults reach users.
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # zkd does not ship a release in its first days, in which most malicious ones are withdrawn.
    cooldown:
      default-days: 7
    groups:
      minor-and-patch:
        update-types: [minor, patch]
    ignore:
      # These types must stay those of the oldest Node.js that zkd supports.
      - dependency-name: '@types/node'
        update-types: ['version-update:semver-major']

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ['*']
