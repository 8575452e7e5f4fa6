/** The entry points of this app, all built into `dist`. A member is the starter, unchanged. */
export const PROGRAMS: Readonly<Record<string, string>> = {
  demo: 'src/main.ts',
  member: 'starter/src/main.ts',
  admin: 'starter/src/admin.ts',
};
