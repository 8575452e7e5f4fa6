/** The commands for named tokens and the audit log. */
import { note } from '@ds/internal/command';
import { escapeControls } from '@ds/internal/terminal';
import type { Command } from 'commander';
import type { AuditEntry } from '../../member/access/audit-log.ts';
import type { TokenInfo } from '../admin/tokens.ts';
import { invalid } from './exit-codes.ts';
import { action, type Session } from './session.ts';
import { linesOf, tableOf } from './terminal.ts';

const GRANTS = `
A grant is ACCESS:RESOURCE:NAME. A name may end in *, which the shell needs quoted.
  ACCESS    read, write (which includes read), or for a store create (which includes write)
  RESOURCE  store, queue, topic, saga, cache, limiter, lock or key

Examples:
  ds-cluster tokens create billing create:store:invoices write:queue:emails 'write:lock:billing/*'
  ds-cluster tokens grant billing read:store:orders:eu/
  ds-cluster tokens revoke billing`;

export function addAccessCommands(program: Command): void {
  const tokens = program
    .command('tokens')
    .description('Lists, creates, changes and revokes the named tokens of clients.')
    .addHelpText('after', GRANTS);
  tokens
    .command('list', { isDefault: true })
    .description('Lists the tokens and their grants.')
    .action(action(list));
  tokens
    .command('create <name> <grants...>')
    .description('Prints a new token, which cannot be shown again.')
    .addHelpText('after', GRANTS)
    .action(
      action(async (session, name: string, grants: string[]) => {
        const token = await session.client.call('create-token', { name, grants });
        await session.print({ name, token }, linesOf(token));
        if (!session.isJson) note(`created token '${name}'; it cannot be shown again`);
      }),
    );
  for (const [verb, description] of [
    ['grant', 'Adds grants to a token.'],
    ['ungrant', 'Removes grants from a token.'],
  ] as const) {
    tokens
      .command(`${verb} <name> <grants...>`)
      .description(description)
      .addHelpText('after', GRANTS)
      .action(
        action(async (session, name: string, grants: string[]) => {
          const info = await session.client.call(verb, { name, grants });
          await session.print(info, tokensTable([info]));
        }),
      );
  }
  tokens
    .command('revoke <name>')
    .description('Ends a token and its connections.')
    .action(
      action(async (session, name: string) => {
        await session.confirm(`This ends every client of the token '${name}' for good.`, name);
        await session.client.call('revoke-token', { name });
        await session.print({ revoked: name }, linesOf(`revoked ${name}`));
      }),
    );
  program
    .command('audit')
    .description('Prints the changes and refusals that the member at the endpoint has recorded.')
    .action(action(audit));
}

async function list(session: Session): Promise<void> {
  const tokens = await session.client.call('tokens', {});
  await session.print(tokens, tokens.length === 0 ? linesOf('no tokens') : tokensTable(tokens));
}

function tokensTable(tokens: readonly TokenInfo[]): string {
  const day = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 10);
  const rows = tokens.map(({ name, id, grants, createdAtMs, revokedAtMs }) => [
    name,
    id,
    day(createdAtMs),
    revokedAtMs === undefined ? grants.join(' ') : `(revoked ${day(revokedAtMs)})`,
  ]);
  return tableOf([['TOKEN', 'ID', 'CREATED', 'GRANTS'], ...rows]);
}

async function audit(session: Session): Promise<void> {
  if (!session.hasOneEndpoint)
    throw invalid('each member has its own audit log: pass one endpoint');
  const onEntry = (entry: AuditEntry): Promise<void> =>
    session.print(entry, `${escapeControls(`${entry.time} ${auditLine(entry)}`)}\n`);
  await session.client.call('audit', {}, { isLong: true, onEntry });
}

export function auditLine({ event, action, token, address, omitted }: AuditEntry): string {
  const more = omitted === undefined ? '' : ` (and ${omitted} refusals before it)`;
  return `${event} token=${token ?? '-'} address=${address ?? '-'} ${action}${more}`;
}
