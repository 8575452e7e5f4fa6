packages:
  - packages/*
  - apps/*
# Any pnpm may install the workspace.
pmOnFail: ignore
# None needs its build script: two ship prebuilt binaries, and only tests that we do not run load sqlite3.
allowBuilds:
  esbuild: false
  msgpackr-extract: false
  sqlite3: false
saveExact: true
linkWorkspacePackages: true
