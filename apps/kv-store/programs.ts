/** The app's entry points, built into `dist`. */
export const PROGRAMS: Readonly<Record<string, string>> = {
  server: 'src/server.ts',
  dskv: 'src/dskv.ts',
  demo: 'src/demo/main.ts',
  client: 'src/client/http-client.ts',
  'binary-client': 'src/client/binary-client.ts',
};
