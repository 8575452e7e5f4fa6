import { afterAll, beforeAll } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  type PostgresServer,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
import { POSTGRES_FORMATS } from '../formats/postgres.ts';
import { testGoldens } from '../stored/golden-files.ts';

describeWithPostgres('PostgreSQL tables', () => {
  let server: PostgresServer;
  beforeAll(async () => {
    server = await startPostgres();
  });
  afterAll(() => server?.stop());

  testGoldens(POSTGRES_FORMATS, () => server);
});
