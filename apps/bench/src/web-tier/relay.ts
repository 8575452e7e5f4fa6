/** The floor's server: it sends each value to every socket that has asked, with no log and no disk. */
import { type WebSocket, WebSocketServer } from 'ws';

const watchers = new Set<WebSocket>();
const server = new WebSocketServer({ host: '127.0.0.1', port: Number(process.argv[2]) });
server.on('connection', (socket) => {
  socket.on('close', () => watchers.delete(socket));
  socket.on('message', (value: Buffer) => {
    if (value.length > 0) {
      for (const watcher of watchers) watcher.send(value);
    } else {
      watchers.add(socket);
      socket.send('');
    }
  });
});
