#!/usr/bin/env node
/** The `ds-gateway` command. */
import { createProgram, integerFrom, runProgram } from '@ds/internal/command';
import type { Flags } from './bin/command-flags.ts';
import { runGateway } from './bin/run-gateway.ts';
import { runSidecar } from './bin/run-sidecar.ts';

const program = createProgram(
  'ds-gateway',
  `Runs a gateway, which needs its name if the settings have several.

The sidecar runs a command, which finds each service at $DS_SIDECAR_URL/SERVICE.`,
)
  .usage(`[name] --settings <file> [options]
       ds-gateway sidecar --settings <file> [options] -- <command> [argument...]`)
  .argument('[words...]')
  .requiredOption('--settings <file>', 'JSON; reloaded when it changes, and on SIGHUP')
  .option('--services <file>', 'JSON with further services; reloaded when it changes')
  .option('--key-file <file>', 'the secret that authenticates several gateways to each other')
  .option('--ca-file <file>', 'PEM certificates to trust for HTTPS backends (default: of Node.js)')
  .option('--options <file>', 'a module whose default export has further options, such as gossip')
  .option(
    '--notice <ms>',
    'after SIGTERM, keep serving for this long while /ready returns 503',
    integerFrom(0, 999_999_999),
    0,
  )
  .option('--check', 'validate the settings and certificates, and exit')
  .action(async (words: string[], flags: Flags) => {
    process.exitCode = await run(words, flags);
  });

// Exit explicitly, because the module of `--options` may hold sockets.
void runProgram(program, () => ({ isNamed: true })).then(() => process.exit());

/** `sidecar` is not a subcommand, because a gateway with a `--key-file` may have that name. */
function run([name, ...command]: readonly string[], flags: Flags): Promise<number> {
  const terminator = process.argv.indexOf('--');
  if (name !== 'sidecar' || (flags.keyFile && terminator < 0)) return runGateway(name, flags);
  if (flags.services || flags.keyFile || flags.caFile) {
    program.error('a sidecar has its services and certificates in --settings');
  }
  const afterTerminator = terminator < 0 ? [] : process.argv.slice(terminator + 1);
  if (command.length !== afterTerminator.length || (command.length === 0 && !flags.check)) {
    program.error("the sidecar's command must follow --");
  }
  return runSidecar(command, flags);
}
