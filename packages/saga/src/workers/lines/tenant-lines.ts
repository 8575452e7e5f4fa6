/**
 * The sagas that wait for one thing, such as a throttle, in a line (line.ts) for each tenant. The sagas
 * without a tenant count as one tenant.
 *
 * The rule: the next *turn* goes to the tenant with the fewest sagas being served, and among those to the one
 * whose last turn is the longest ago. Within a tenant, the lowest rank goes first.
 *
 * Only `MAX_OPEN` lines are *open*, that is, in memory. If more tenants wait, a cursor makes *passes* through
 * the names of the stored lines. It opens a page of them at a time, and each is closed again after its turn.
 * So every tenant gets one turn per pass, and memory does not depend on their number.
 *
 * Invariant: a waiting saga is in an open line, or is stored after the cursor, or a further pass is due.
 */
import { NO_TENANT } from '../../core/rank.ts';
import type { Entry } from '../../store/run-index.ts';
import { type InLine, Line } from './line.ts';
import type { StoredTenantLines } from './stored-lines.ts';

export interface OfTenant extends InLine {
  readonly tenant?: string | undefined;
}

export interface TenantLinesSource extends StoredTenantLines {
  /** Lets those sagas of a page join that are still waiting. A pass ends with an empty page. */
  readonly onPage: (entries: readonly Entry[]) => void;
}

/** A tenant that has an open line, or sagas being served. */
interface Tenant<Saga extends InLine> {
  readonly name: string;
  served: number;
  line: Line<Saga> | undefined;
}

const TENANTS_PER_PAGE = 64;
/** A saga that is not stored in its line opens that in any case. */
const MAX_OPEN = 2 * TENANTS_PER_PAGE;
const MIN_FRONT_LENGTH = 8;

export class TenantLines<Saga extends OfTenant> {
  readonly #length: () => number;
  readonly #source: TenantLinesSource | undefined;
  /** In the order of their last turns. */
  readonly #tenants = new Map<string, Tenant<Saga>>();
  /** By saga, the tenant in whose line it is. */
  readonly #tenantOf = new Map<string, Tenant<Saga>>();
  #open = 0;
  /** The last tenant that the current pass has opened; undefined between passes. */
  #cursor: string | undefined;
  #isPassDue = false;
  #paging: Promise<void> | undefined;
  #isClosed = false;

  /** @param length the sagas in a page of a line. The open lines divide that among themselves. */
  constructor(length: () => number, source: TenantLinesSource | undefined) {
    this.#length = length;
    this.#source = source;
  }

  /** The number of sagas in memory. */
  get size(): number {
    return this.#tenantOf.size;
  }

  /** Whether the index may have sagas that are not in memory. */
  get isCut(): boolean {
    return this.#hasClosedLines || this.#lines().some((line) => line.isCut);
  }

  /** Whether the index has all that is in memory, so that this may be discarded. */
  get isStored(): boolean {
    return this.#lines().every((line) => line.isStored);
  }

  /** The one tenant whose sagas wait or are being served; null if there are several. */
  get soleTenant(): string | null {
    const active = this.#tenants.values().filter(({ served, line }) => served > 0 || line?.first);
    const [first, second] = active;
    return second || this.#hasClosedLines ? null : (first?.name ?? NO_TENANT);
  }

  /** The saga that is to get the next turn. */
  get first(): Saga | undefined {
    let best: Tenant<Saga> | undefined;
    for (const tenant of this.#tenants.values()) {
      if (tenant.line?.first && (!best || tenant.served < best.served)) best = tenant;
      if (best?.served === 0) break;
    }
    return best?.line?.first;
  }

  /** The first `count` sagas that pass a test, with each tenant's first one before any second one. */
  firstOnes(count: number, accepts: (saga: Saga) => boolean): Saga[] {
    return interleaved([...this.#lines().map((line) => line.firstOnes(count, accepts))]).slice(
      0,
      count,
    );
  }

  firstOf(tenant: string = NO_TENANT): Saga | undefined {
    return this.#tenants.get(tenant)?.line?.first;
  }

  /** The number of a tenant's sagas between `enter` and `exit`. */
  servedOf(tenant: string = NO_TENANT): number {
    return this.#tenants.get(tenant)?.served ?? 0;
  }

  get(id: string): Saga | undefined {
    return this.#tenantOf.get(id)?.line?.get(id);
  }

  /** Adds a saga, or replaces its entry. */
  join(saga: Saga): void {
    const { id, tenant: name = NO_TENANT, isStored } = saga;
    if (this.#tenantOf.get(id)?.name !== name) this.remove(id);

    // While lines are closed, only the cursor opens one. Otherwise this saga would overtake the earlier ones of
    // its tenant, and a steady stream of starts would leave the cursor no room.
    const isOpen = name === NO_TENANT || this.#tenants.get(name)?.line !== undefined;
    if (isStored && !isOpen && this.#hasClosedLines) return void this.findTenants();

    const tenant = this.#tenantNamed(name);
    const line = this.#openLine(tenant);
    this.#tenantOf.set(id, tenant);
    line.join(saga);
    if (this.#open > MAX_OPEN && line.size === 1 && !line.isCut) this.#closeIfStored(tenant);
  }

  remove(id: string): void {
    const tenant = this.#tenantOf.get(id);
    if (tenant === undefined) return;
    this.#tenantOf.delete(id);
    tenant.line!.remove(id);
    this.#tidy(tenant);
  }

  /** A saga of this tenant is being served from now on. */
  enter(name: string = NO_TENANT): void {
    this.#tenantNamed(name).served += 1;
  }

  exit(name: string = NO_TENANT): void {
    const tenant = this.#tenantNamed(name);
    tenant.served -= 1;
    this.#tidy(tenant);
  }

  /** A tenant that has entered has got what it waited for, and goes to the end of the order. */
  endTurn(name: string = NO_TENANT): void {
    const tenant = this.#tenantNamed(name);
    if (this.#tenants.size === 1) return;
    this.#tenants.delete(name);
    this.#tenants.set(name, tenant);
    // With fewer open lines, the next page is on its way, and may show that all lines fit.
    if (this.#hasClosedLines && this.#open > TENANTS_PER_PAGE) this.#closeIfStored(tenant);
  }

  /** Reads the line of the sagas without a tenant again. See `Line.reread`. */
  reread(hasNewSagas: boolean): Promise<void> {
    return this.#openLine(this.#tenantNamed(NO_TENANT)).reread(hasNewSagas);
  }

  /**
   * Has a whole pass follow, because the index may have sagas of any tenant that are not here.
   * @returns resolves when the pass has ended, or has opened enough lines for now
   */
  findTenants(): Promise<void> | undefined {
    this.#isPassDue = true;
    return this.#pageIfShort();
  }

  /**
   * Reads the lines for the first time.
   * @param lastServed the tenant whose turn was the last, so that the next turn goes to the one after it
   */
  async load(lastServed: string | undefined): Promise<void> {
    this.#cursor = lastServed;
    await this.#pageIfShort();
    await Promise.all([this.reread(true), this.findTenants()]);
  }

  /** Begins no further read. */
  close(): void {
    this.#isClosed = true;
    for (const line of this.#lines()) line.close();
  }

  get #hasClosedLines(): boolean {
    return this.#isPassDue || this.#cursor !== undefined;
  }

  #lines(): IteratorObject<Line<Saga>> {
    return this.#tenants.values().flatMap(({ line }) => (line ? [line] : []));
  }

  #tenantNamed(name: string): Tenant<Saga> {
    let tenant = this.#tenants.get(name);
    if (tenant === undefined)
      this.#tenants.set(name, (tenant = { name, served: 0, line: undefined }));
    return tenant;
  }

  #openLine(tenant: Tenant<Saga>): Line<Saga> {
    if (tenant.line) return tenant.line;
    const source = this.#source;
    // A page also has the sagas that are being served.
    const length = (): number => {
      const isForOneTurn = this.#hasClosedLines && this.#open > TENANTS_PER_PAGE / 2;
      const share = isForOneTurn ? 0 : Math.ceil(this.#length() / this.#open);
      return Math.max(share, MIN_FRONT_LENGTH + tenant.served);
    };

    this.#open += 1;
    tenant.line = new Line(
      length,
      source && {
        read: source.line(tenant.name),
        onForgotten: (id) => this.#tenantOf.delete(id),
        onPage: (page) => {
          source.onPage(page);
          this.#tidy(tenant);
        },
      },
    );
    return tenant.line;
  }

  #closeIfStored(tenant: Tenant<Saga>): void {
    if (tenant.name === NO_TENANT || !tenant.line?.isStored) return;
    this.#isPassDue ||= tenant.line.size > 0 || tenant.line.isCut;
    tenant.line.close();
    this.#tidy(tenant);
  }

  /** Drops an empty line, and an idle tenant. Most programs have no tenants, and keep their one line. */
  #tidy(tenant: Tenant<Saga>): void {
    const { name, served, line } = tenant;
    if (name === NO_TENANT || (line && (line.size > 0 || line.isCut))) return;
    if (served === 0 && this.#tenants.get(name) === tenant) this.#tenants.delete(name);
    if (line === undefined) return;
    tenant.line = undefined;
    this.#open -= 1;
    void this.#pageIfShort();
  }

  get #isShort(): boolean {
    return this.#hasClosedLines && this.#open <= TENANTS_PER_PAGE && !this.#isClosed;
  }

  #pageIfShort(): Promise<void> | undefined {
    if (this.#isShort) this.#paging ??= this.#page();
    return this.#paging;
  }

  /** Moves the cursor, until enough lines are open or no pass is due. */
  async #page(): Promise<void> {
    const { tenants, onPage } = this.#source!;
    do {
      if (this.#cursor === undefined) [this.#cursor, this.#isPassDue] = [NO_TENANT, false];
      const names = await tenants(this.#cursor, TENANTS_PER_PAGE);
      if (this.#isClosed) return;

      this.#cursor = names.length === TENANTS_PER_PAGE ? names.at(-1) : undefined;
      const lines = names.map((name) => this.#openLine(this.#tenantNamed(name)));
      await Promise.all(lines.map((line) => line.reread(true)));
    } while (this.#isShort);
    this.#paging = undefined;
    onPage([]);
  }
}

/** The first item of each list, then the second of each, and so on. */
export function interleaved<Item>(lists: readonly (readonly Item[])[]): Item[] {
  const numbered = lists.flatMap((list) => list.map((item, at) => ({ item, at })));
  return numbered.sort((a, b) => a.at - b.at).map(({ item }) => item);
}
