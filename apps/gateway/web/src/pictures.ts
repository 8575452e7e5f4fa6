/** Receives the demo's snapshots (newest last), and sends the commands of the page's buttons. */
import { useEffect, useState } from 'preact/hooks';
import type { Picture } from '../../src/demo/state.ts';

/** One minute of snapshots. */
const KEPT = 240;

export function usePictures(): { pictures: readonly Picture[]; isConnected: boolean } {
  const [pictures, setPictures] = useState<readonly Picture[]>([]);
  const [isConnected, setConnected] = useState(true);
  useEffect(() => {
    const source = new EventSource('pictures');
    source.onmessage = ({ data }) => {
      const picture = JSON.parse(data) as Picture;
      setPictures((before) => [...before, picture].slice(-KEPT));
      setConnected(true);
    };
    source.onerror = () => setConnected(false);
    return () => source.close();
  }, []);
  return { pictures, isConnected };
}

/** Sends a command, as in `tell('kill/search-2')`. */
export async function tell(command: string): Promise<void> {
  const { ok, status } = await fetch(command, { method: 'POST' });
  if (!ok) throw new Error(`${command}: the demo answered ${status}`);
}
