/** The command tree of `ds-cluster`. Errors are thrown; it never exits the process. */
import { createProgram as emptyProgram, integerFrom } from '@ds/internal/command';
import { type Command, Option } from 'commander';
import { STALL_TIMEOUT_MS } from '../admin/admin-protocol.ts';
import { addAccessCommands } from './access-commands.ts';
import { addBackupCommands } from './backup-commands.ts';
import { addClusterCommands } from './cluster-commands.ts';
import { EXIT_CODES } from './exit-codes.ts';
import { addKeyCommands } from './key-commands.ts';
import { addLocalCommands } from './local-commands.ts';

const EXAMPLES = `
The administration token comes from DS_CLUSTER_ADMIN_TOKEN or --token-file.

Examples:
  ds-cluster serve --config member.json
  ds-cluster status
  ds-cluster stores create orders --topology raft --shards 8
  ds-cluster put orders greeting hello
  ds-cluster members add d
  ds-cluster tokens create billing write:store:orders write:queue:emails
  ds-cluster backup monday.backup
  ds-cluster restore monday.backup --define 'orders={"topology":"chain"}'

${EXIT_CODES}`;

export function createProgram(): Command {
  // Deployment templates leave unused variables empty, and commander would take that as a value.
  for (const [name, value] of Object.entries(process.env)) {
    if (name.startsWith('DS_CLUSTER_') && value === '') delete process.env[name];
  }
  const timeoutMs = integerFrom(1, 999_999_999);
  const program = emptyProgram(
    'ds-cluster',
    'Runs a member of a cluster, and operates a running cluster.',
    'commander',
  )
    .addOption(
      new Option('-e, --endpoints <urls>', 'comma-separated HTTP addresses of any members')
        .env('DS_CLUSTER_ENDPOINTS')
        .default('http://127.0.0.1:8100'),
    )
    .addOption(
      new Option('--token-file <file>', 'a file with the administration token').env(
        'DS_CLUSTER_ADMIN_TOKEN_FILE',
      ),
    )
    .addOption(new Option('--ca <file>', 'the CA of https:// endpoints').env('DS_CLUSTER_TLS_CA'))
    .option('--timeout <ms>', 'timeout of a short request to one member', timeoutMs, 15_000)
    .option(
      '--stall-timeout <ms>',
      'how long a move or repair may be held up',
      timeoutMs,
      STALL_TIMEOUT_MS,
    )
    .option('--json', 'print results and errors as JSON, one document per line')
    .option('-y, --yes', 'confirm a destructive command')
    .addHelpText('after', EXAMPLES);
  addLocalCommands(program.commandsGroup("On a member's host:"));
  addClusterCommands(program.commandsGroup('Members and stores:'));
  addAccessCommands(program.commandsGroup('Access:'));
  addBackupCommands(program.commandsGroup('Backups:'));
  addKeyCommands(program.commandsGroup('Keys:'));
  return program;
}
