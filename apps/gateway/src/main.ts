#!/usr/bin/env node
/** Command-line entry point of the gateway. */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { openGateway } from './open-gateway.ts';
import { readSettings } from './settings.ts';

const HELP = `Usage: gateway NAME --settings FILE --services FILE --key-file FILE [--ca-file FILE] [--notice MS]

  NAME         this gateway's name in the settings
  --settings   gateways, plans, callers and routes
  --services   the backends of each service; reloaded while running
  --key-file   the shared secret that authenticates gateways to each other
  --ca-file    PEM certificates to trust for HTTPS backends (default: those of Node.js)
  --notice     after SIGTERM, keep serving for this many ms while /ready returns 503 (default: 0)
`;

function readCertificates(file: string): string {
  const text = readFileSync(file, 'utf8');
  if (text.includes('-----BEGIN CERTIFICATE-----')) return text;
  throw new TypeError(`--ca-file: ${file} contains no certificate in PEM format`);
}

try {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      settings: { type: 'string' },
      services: { type: 'string' },
      'key-file': { type: 'string' },
      'ca-file': { type: 'string' },
      notice: { type: 'string', default: '0' },
    },
  });
  const [self] = positionals;
  const { settings, services, 'key-file': keyFile, 'ca-file': caFile, notice } = values;
  const isComplete = self && settings && services && keyFile && /^\d+$/.test(notice);
  if (!isComplete) throw new TypeError(`\n${HELP}`);
  const gateway = await openGateway({
    self,
    settings: readSettings(settings),
    servicesFile: services,
    key: readFileSync(keyFile),
    ca: caFile === undefined ? undefined : readCertificates(caFile),
    onProblem: (problem) => console.error(`${self}: ${problem}`),
  });
  console.log(`${self} is ready at ${gateway.url}`);
  // Signals readiness to process managers such as PM2, over their IPC channel.
  process.send?.('ready');
  for (const end of ['SIGTERM', 'SIGINT', 'disconnect']) {
    process.once(end, async () => {
      await gateway.drain(Number(notice));
      process.exit();
    });
  }
} catch (error) {
  console.error(`gateway: ${(error as Error).message}`);
  // Exit explicitly, because sockets opened so far would keep the process alive.
  process.exit(1);
}
