/** The HTTP interface of the bank. */
import { createServer, type Server } from 'node:http';
import type { Bank } from './bank.ts';

const NAME = /^[\w-]{1,64}$/;
const USAGE =
  'use GET /accounts/NAME, or POST /transfers?id=ID&from=NAME&to=NAME&amount=INTEGER. ' +
  'A name or id has 1 to 64 letters, digits, dashes or underscores';

interface Reply {
  readonly status: number;
  readonly body: object;
}

async function route(bank: Bank, method = '', target = ''): Promise<Reply> {
  const [path = '', query] = target.split('?');
  const account = /^\/accounts\/(.*)/.exec(path)?.[1];
  if (method === 'GET' && account !== undefined && NAME.test(account)) {
    return { status: 200, body: { account, balance: await bank.balance(account) } };
  }
  if (method !== 'POST' || path !== '/transfers') return { status: 404, body: { error: USAGE } };

  const fields = Object.fromEntries(new URLSearchParams(query));
  const { id = '', from = '', to = '' } = fields;
  const amount = Number(fields.amount);
  const hasNames = [id, from, to].every((name) => NAME.test(name));
  if (!hasNames || !Number.isSafeInteger(amount) || amount <= 0) {
    return { status: 400, body: { error: USAGE } };
  }
  const outcome = await bank.transfer({ id, from, to, amount });
  return { status: outcome === 'paid' ? 200 : 409, body: { outcome } };
}

export function createBankServer(bank: Bank): Server {
  return createServer(async (request, response) => {
    const { status, body } = await route(bank, request.method, request.url).catch((error) => {
      console.error(error);
      return { status: 503, body: { error: 'the outcome is unknown: repeat the same request' } };
    });
    response.writeHead(status, { 'content-type': 'application/json' });
    response.end(`${JSON.stringify(body)}\n`);
  });
}
