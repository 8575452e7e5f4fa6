/** The entry points of this app, all built into `dist`. */
export const PROGRAMS: Readonly<Record<string, string>> = {
  demo: 'src/main.ts',
  node: 'src/node-process.ts',
};
