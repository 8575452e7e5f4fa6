/**
 * Returns worker.ts with all its imports, as one script. A worker that starts from text needs no setting in
 * the user's bundler. The build fills this in; see scripts/build/inline-worker.mjs.
 */
export const workerSource = (): string => '';
