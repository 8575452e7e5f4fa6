packages:
  - packages/*
  - apps/*
managePackageManagerVersions: false
# Neither needs its build script: both ship prebuilt binaries, and msgpackr runs without its own.
ignoredBuiltDependencies:
  - esbuild
  - msgpackr-extract
saveExact: true
linkWorkspacePackages: true
# OpenTelemetry's SDK 2.x rejects 1.10. A second version would also duplicate vitest, its peer.
overrides:
  "@opentelemetry/api": 1.9.1
