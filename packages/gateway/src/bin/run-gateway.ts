/** Runs a gateway until shutdown. */
import { readFileSync } from 'node:fs';
import { whyNoSecretFile } from '@ds/internal/command';
import { openGateway, prepare } from '../assembly/open-gateway.ts';
import { readSettings } from '../settings/settings.ts';
import { type Flags, importOptions } from './command-flags.ts';
import { SettingsFile } from './reload-settings.ts';

/** Resolves with the exit code. */
export async function runGateway(self: string | undefined, flags: Flags): Promise<number> {
  const file = new SettingsFile(flags.settings);
  const settings = readSettings(flags.settings);
  const name = self ?? Object.keys(settings.gateways)[0];
  const log = (text: string): void => console.error(`${name}: ${text}`);
  const options = {
    self,
    settings,
    servicesFile: flags.services,
    key: flags.keyFile === undefined ? undefined : readKey(flags.keyFile),
    ca: flags.caFile === undefined ? undefined : readCertificates(flags.caFile),
    onProblem: log,
  };
  if (flags.check) {
    prepare(settings, options);
    console.log(`${flags.settings} is valid`);
    return 0;
  }
  const gateway = await openGateway({ ...options, ...(await importOptions(flags.options)) });
  const reload = file.follow(async () => gateway.reload(readSettings(flags.settings)), log);
  process.on('SIGHUP', reload);
  const stopped = new Promise((resolve) => {
    for (const end of ['SIGTERM', 'SIGINT', 'disconnect']) process.once(end, resolve);
  });
  console.log(`${name} is ready at ${gateway.url}`);
  // Signals readiness to process managers such as PM2, over their IPC channel.
  process.send?.('ready');
  await stopped;
  file.close();
  await gateway.drain(flags.notice);
  return 0;
}

function readKey(file: string): Uint8Array {
  const problem = whyNoSecretFile(file);
  if (problem !== undefined) throw new RangeError(`cannot read --key-file: ${problem}`);
  const key = readFileSync(file);
  if (key.length >= 16) return key;
  throw new RangeError(`--key-file: ${file} must hold 16 bytes or more, got ${key.length}`);
}

function readCertificates(file: string): string {
  const text = readFileSync(file, 'utf8');
  if (text.includes('-----BEGIN CERTIFICATE-----')) return text;
  throw new TypeError(`--ca-file: ${file} contains no certificate in PEM format`);
}
