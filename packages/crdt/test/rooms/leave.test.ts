import { expect, it, onTestFinished } from 'vitest';
import { joinRoom } from '../../src/rooms.ts';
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

it('a document that has left its room may join it again, and no other', async () => {
  const server = new TestServer();
  onTestFinished(() => server.rooms.close());
  const { document, room, transport } = server.page('a');
  room.leave();

  const join = (name: string) => joinRoom(document, { name, transport, clock: server.clock });
  expect(() => join('b')).toThrow("belongs to the room 'a', got the name 'b'");
  const again = join('a');
  await server.pass(100);
  expect(again.status.isLoaded).toBe(true);
  again.leave();
});
