/** The programs of this app, side by side in `dist`. */
export const PROGRAMS: Readonly<Record<string, string>> = {
  demo: 'src/main.ts',
  node: 'src/node-main.ts',
};
