/** Runs a gateway until shutdown. */
import { readFileSync } from 'node:fs';
import { openGateway, prepare } from '../assembly/open-gateway.ts';
import { readSettings } from '../settings/settings.ts';
import { type CommandLine, importOptions } from './command-line.ts';
import { SettingsFile } from './follow-settings.ts';

/** Resolves with the exit code. */
export async function runGateway(line: CommandLine): Promise<number> {
  const file = new SettingsFile(line.settings);
  const settings = readSettings(line.settings);
  const name = line.self ?? Object.keys(settings.gateways)[0];
  const log = (text: string): void => console.error(`${name}: ${text}`);
  const options = {
    self: line.self,
    settings,
    servicesFile: line.services,
    key: line.keyFile === undefined ? undefined : readKey(line.keyFile),
    ca: line.caFile === undefined ? undefined : readCertificates(line.caFile),
    onProblem: log,
  };
  if (line.isCheck) {
    prepare(settings, options);
    console.log(`${line.settings} is valid`);
    return 0;
  }
  const gateway = await openGateway({ ...options, ...(await importOptions(line.options)) });
  const reload = file.follow(async () => gateway.reload(readSettings(line.settings)), log);
  process.on('SIGHUP', reload);
  const stopped = new Promise((resolve) => {
    for (const end of ['SIGTERM', 'SIGINT', 'disconnect']) process.once(end, resolve);
  });
  console.log(`${name} is ready at ${gateway.url}`);
  // Signals readiness to process managers such as PM2, over their IPC channel.
  process.send?.('ready');
  await stopped;
  file.close();
  await gateway.drain(line.noticeMs);
  return 0;
}

function readKey(file: string): Uint8Array {
  const key = readFileSync(file);
  if (key.length >= 16) return key;
  throw new RangeError(`--key-file: ${file} must hold 16 bytes or more, got ${key.length}`);
}

function readCertificates(file: string): string {
  const text = readFileSync(file, 'utf8');
  if (text.includes('-----BEGIN CERTIFICATE-----')) return text;
  throw new TypeError(`--ca-file: ${file} contains no certificate in PEM format`);
}
