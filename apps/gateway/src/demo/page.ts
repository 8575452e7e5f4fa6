/** The page: the pictures that it draws, and the commands behind its buttons. */
import { PageServer } from '@ds/demo';
import type { Painter } from './sampler.ts';
import type { Stage } from './processes.ts';

export interface PageOptions {
  readonly stage: Stage;
  readonly painter: Painter;
  /** The built page. */
  readonly directory: string;
  /** 0 for a free one. */
  readonly port: number;
}

export function openPage({ stage, painter, directory, port }: PageOptions): Promise<PageServer> {
  return PageServer.listen({
    directory,
    port,
    follows: {
      '/pictures': (send) => painter.onPicture((picture) => void send('message', picture)),
    },
    obey: (path) => obey(stage, path),
  });
}

/** `/kill/search-2`, `/start/search-2`, `/call/abusive`, `/hush/abusive`. */
function obey(stage: Stage, path: string): Promise<void> | undefined {
  if (path === '/call/abusive') return stage.call('abusive');
  if (path === '/hush/abusive') return stage.hush('abusive');
  const [, verb, id = ''] = path.split('/');
  if (!stage.services.has(id)) return undefined;
  if (verb === 'kill') return stage.kill(id);
  return verb === 'start' ? stage.start(id) : undefined;
}
