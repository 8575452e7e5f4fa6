/** The programs of this app, side by side in `dist`. */
export const PROGRAMS: Readonly<Record<string, string>> = {
  demo: 'src/demo/main.ts',
  server: 'src/room-server.ts',
};
