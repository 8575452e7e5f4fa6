/** The openers that have no row in the table of settings. */

/** Those that need a server or a socket, with the file below `packages` and the title of their test. */
export const TESTED_ELSEWHERE: Readonly<Record<string, readonly [file: string, title: string]>> = {
  openPostgresLimiter: [
    'ratelimit/test/postgres/postgres-limiter.test.ts',
    'keep their counts and blocks under another policy',
  ],
  openGateway: ['gateway/test/gateway/edge.slow.test.ts', 'keeps the usage under'],
};

/** The others, by the reason why a changed option loses nothing. */
export const WITHOUT_SETTINGS: Readonly<Record<string, readonly string[]>> = {
  'it keeps nothing for a later process': [
    'openBrowserTransport',
    'openBully',
    'openClientListener',
    'openClientTransport',
    'openGossip',
    'openMemoryCluster',
    'openMemoryGroup',
    'openNatsTransport',
    'openProcessTransport',
    'openSidecar',
    'openTabTransport',
    'openThreadTransport',
    'openWebSocketTransport',
  ],
  'only a name, a store or a directory selects its data': [
    'openCache',
    'openCoordinationMachine',
    'openDirectoryObjects',
    'openDocument',
    'openGraphIndex',
    'openJournal',
    'openKeyVault',
    'openKv',
    'openKvStateMachine',
    'openLease',
    'openOpfsFileSystem',
    'openOtDocument',
    'openPlaceIndex',
    'openPostgresJournal',
    'openPostgresKv',
  ],
  'its data names its own schema': ['openAvroCodec', 'openParquet'],
  'it has the settings of an opener with a row': [
    'openBtreeForest',
    'openPostgresBroker',
    'openPostgresSagas',
    'openRaftJournal',
    'openRing',
  ],
};
