import { expect, it, onTestFinished } from 'vitest';
import { TestServer } from './test-server.ts';

it('a client that leaves before the server has answered keeps no room loaded', async () => {
  const server: TestServer = new TestServer({
    lingerMs: 100,
    access: () => new Promise((resolve) => server.clock.setTimer(100, () => resolve('write'))),
  });
  onTestFinished(() => server.rooms.close());
  const { room } = server.page('a');
  await server.pass(50);
  room.leave();
  await server.pass(500);
  expect(server.rooms.status().rooms).toEqual({});
});
