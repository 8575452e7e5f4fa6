/** Names for the frames that several protocols share. Only the display depends on them. */
import { fieldsOf } from './contents.ts';
import type { Label } from './recording.ts';

export const routine = (text: string): Label => ({ text, tone: 'quiet' });

/** Labels the frames of `Requests`. A response is routine if its request was. */
export function requestLabels<Request, Response>(
  ofRequest: (request: Request) => Label,
  ofResponse: (response: Response, request: Request) => string = () => 'ok',
): (frame: unknown) => Label {
  const requests = new Map<string, Request>();
  return (frame) => {
    const [type, id, ...rest] = frame as [number, string, ...unknown[]];
    if (type === 0) {
      requests.set(id, rest[1] as Request);
      return { ...ofRequest(rest[1] as Request), fields: fieldsOf(rest[1], 'request') };
    }
    const request = requests.get(id);
    if (type === 3 || request === undefined) return routine('cancel');
    const { text, tone } = ofRequest(request);
    const meaning = `The answer to "${text}".`;
    const fields = type === 1 ? fieldsOf(rest[0], 'response') : fieldsOf(rest, 'error');
    if (tone === 'quiet') return { text: 'reply', tone, meaning, fields };
    if (type !== 1) return { text: 'error', tone: 'warn', meaning, fields };
    return { text: ofResponse(rest[0] as Response, request), tone: 'good', meaning, fields };
  };
}
