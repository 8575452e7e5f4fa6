/** Receives the demo's snapshots, and sends the commands of the page's buttons. */
import { useEffect, useState } from 'preact/hooks';
import type { Snapshot } from '../../src/snapshot.ts';

export type Command = (path: string) => void;

export interface Connection {
  readonly snapshot: Snapshot | undefined;
  readonly problem: string | undefined;
  readonly command: Command;
}

export function useConnection(): Connection {
  const [snapshot, setSnapshot] = useState<Snapshot>();
  const [isConnected, setConnected] = useState(true);
  const [failure, setFailure] = useState<string>();
  useEffect(() => {
    const source = new EventSource('snapshots');
    source.onmessage = ({ data }) => {
      setSnapshot(JSON.parse(data) as Snapshot);
      setConnected(true);
    };
    source.onerror = () => setConnected(false);
    return () => source.close();
  }, []);
  const command: Command = (path) => {
    setFailure(undefined);
    post(path).catch((error: Error) => setFailure(error.message));
  };
  const stopped = 'The demo has stopped. Start it again with: npm run demo -- topologies';
  return { snapshot, problem: isConnected ? failure : stopped, command };
}

async function post(path: string): Promise<void> {
  const response = await fetch(path, { method: 'POST' });
  if (!response.ok) throw new Error(((await response.json()) as { error: string }).error);
}
