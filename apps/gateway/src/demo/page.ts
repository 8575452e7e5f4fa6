/** Serves the demo page, its stream of snapshots, and the commands of its buttons. */
import { PageServer } from '@ds/demo';
import type { DemoProcesses } from './processes.ts';
import type { Sampler } from './sampler.ts';

export interface PageOptions {
  readonly demo: DemoProcesses;
  readonly sampler: Sampler;
  /** Directory of the built page. */
  readonly directory: string;
  /** 0 picks a free port. */
  readonly port: number;
}

export function openPage({ demo, sampler, directory, port }: PageOptions): Promise<PageServer> {
  return PageServer.listen({
    directory,
    port,
    follows: {
      '/pictures': (send) => sampler.onPicture((picture) => void send('message', picture)),
    },
    obey: (path) => obey(demo, path),
  });
}

/** `/kill/search-2`, `/start/search-2`, `/call/abusive`, `/hush/abusive`. */
function obey(demo: DemoProcesses, path: string): Promise<void> | undefined {
  if (path === '/call/abusive') return demo.call('abusive');
  if (path === '/hush/abusive') return demo.stopCallers('abusive');
  const [, verb, id = ''] = path.split('/');
  if (!demo.services.has(id)) return undefined;
  if (verb === 'kill') return demo.kill(id);
  return verb === 'start' ? demo.start(id) : undefined;
}
