/** Reads the exports of the entry points with TypeDoc, and reduces them to what the pages show. */
import { join, posix, relative, sep } from 'node:path';
import {
  Application,
  type Comment,
  type CommentDisplayPart,
  type DeclarationReflection,
  makeRecursiveVisitor,
  OptionDefaults,
  ReferenceReflection,
  Reflection,
  ReflectionKind,
} from 'typedoc';
import { type Call, type Declaration, type Export, type Module, USAGES } from '../src/reference.ts';
import type { EntryPoint } from '../src/repository.ts';
import { RequiredOptions } from './required-options.ts';
import { signaturesOf } from './signatures.ts';

const LABELS: Readonly<Record<string, string>> = {
  '@advanced': 'Advanced use',
  '@default': 'Default',
  '@defaultValue': 'Default',
  '@returns': 'Returns',
  '@see': 'See',
  '@throws': 'Throws',
};

/** Returns one module for each entry point, without what is tagged `@private`. */
export async function readModules(root: string, entries: readonly EntryPoint[]): Promise<Module[]> {
  const application = await Application.bootstrap({
    entryPoints: entries.map(({ file }) => join(root, file)),
    tsconfig: join(import.meta.dirname, 'tsconfig.reference.json'),
    alwaysCreateEntryPointModule: true,
    excludePrivate: true,
    excludeProtected: true,
    excludeInternal: true,
    excludeExternals: true,
    jsDocCompatibility: { defaultTag: false, exampleTag: true },
    blockTags: [...OptionDefaults.blockTags, '@advanced', '@usage'],
    preservedTypeAnnotationTags: ['@throws'],
    sort: ['source-order'],
    readme: 'none',
    disableGit: true,
    sourceLinkTemplate: '{path}',
    // `npm test` checks the types.
    skipErrorChecking: true,
    logLevel: 'Error',
  });
  const requiredOptions = new RequiredOptions(application.converter);
  const project = await application.convert();
  if (!project) throw new Error('TypeDoc could not read the packages; its errors are above');

  const fileOf = (reflection: DeclarationReflection): string =>
    relative(root, reflection.sources![0]!.fullFileName).replaceAll(sep, '/');
  const modules = entries.map(({ file }) => project.children!.find((m) => fileOf(m) === file)!);

  // A name that several entry points export links to the first in the package that declares it.
  const urls = new Map<Reflection, string>();
  for (const isOwn of [true, false]) {
    for (const [index, { folder, url }] of entries.entries()) {
      for (const child of modules[index]!.children ?? []) {
        const target = targetOf(child);
        if (urls.has(target) || fileOf(target).startsWith(`${folder}/`) !== isOwn) continue;
        urls.set(target, `/${url}#${child.name}`);
      }
    }
  }

  function urlOf(reflection: Reflection | undefined): string | undefined {
    if (!reflection) return undefined;
    const own = urls.get(
      reflection instanceof ReferenceReflection ? targetOf(reflection) : reflection,
    );
    if (own) return own;
    if (reflection.kindOf(ReflectionKind.SomeSignature)) return urlOf(reflection.parent);
    const owner = reflection.parent && urls.get(reflection.parent);
    const isMember = reflection.kindOf(ReflectionKind.SomeMember);
    return owner && isMember ? `${owner}.${reflection.name}` : undefined;
  }

  function markdownOf(parts: readonly CommentDisplayPart[]): string {
    const texts = parts.map((part) => {
      if (part.kind !== 'inline-tag') return part.text;
      if (typeof part.target === 'string') return `[${part.text}](${part.target})`;
      const url = part.target instanceof Reflection ? urlOf(part.target) : undefined;
      return url ? `[\`${part.text}\`](${url})` : `\`${part.text}\``;
    });
    return texts.join('').trim();
  }

  function paragraphsOf(comment: Comment | undefined): string[] {
    if (!comment) return [];
    const shown = comment.blockTags.filter(({ tag }) => tag !== '@usage');
    const tags = shown.map(({ tag, name = '', content, typeAnnotation }) => {
      const type = typeAnnotation ? `\`${typeAnnotation.slice(1, -1)}\` ` : '';
      const text = type + markdownOf(content);
      if (tag === '@example') return `**Example** ${name}\n\n${text}`;
      if (tag === '@remarks') return text;
      return `**${LABELS[tag] ?? tag}${text && ':'}** ${text}`;
    });
    return [markdownOf(comment.summary), ...tags];
  }

  function describe(reflection: DeclarationReflection, name = reflection.name): Declaration {
    const file = fileOf(reflection);
    const calls = reflection.getNonIndexSignatures();
    const parameters = calls.flatMap((call) => call.parameters ?? []);
    const types: Record<string, string> = Object.create(null);
    const nested: DeclarationReflection[] = [];
    const visitor = makeRecursiveVisitor({
      reference(type) {
        // A type that no entry point exports links to its source.
        const source = type.refersToTypeParameter ? undefined : type.symbolId?.fileName;
        const path = source && relative(root, source).replaceAll(sep, '/');
        const isOurs = path && /^packages\/[^/]+\/src\//.test(path);
        const fallback = isOurs ? posix.relative(posix.dirname(file), path) : undefined;
        const url = urlOf(type.reflection) ?? fallback;
        if (url) types[type.name] = url;
      },
      reflection({ declaration }) {
        nested.push(...(declaration.children ?? []).filter((child) => child.hasComment()));
        for (const inner of [declaration, ...(declaration.children ?? [])]) visitTypesOf(inner);
      },
    });
    const visitTypesOf = (each: DeclarationReflection): void => {
      const own = each
        .getNonIndexSignatures()
        .flatMap((call) => [call, ...(call.parameters ?? [])]);
      const all = [each.type, ...(each.extendedTypes ?? []), ...own.map(({ type }) => type)];
      for (const type of all) type?.visit(visitor);
    };
    visitTypesOf(reflection);

    const paragraphs = [
      ...[reflection, ...calls].flatMap(({ comment }) => paragraphsOf(comment)),
      ...parameters
        .filter((parameter) => parameter.hasComment())
        .map(({ name, comment }) => `- \`${name}\`: ${paragraphsOf(comment).join(' ')}`),
    ];
    const isShown = (member: DeclarationReflection): boolean =>
      member.name !== '[hasInstance]' &&
      member.sources !== undefined &&
      !fileOf(member).includes('node_modules/');
    return {
      name,
      file,
      line: reflection.sources![0]!.line,
      signatures: signaturesOf(reflection, name),
      types,
      usage: usageOf(reflection),
      markdown: [...new Set(paragraphs)].filter(Boolean).join('\n\n'),
      members: [...(reflection.children ?? []), ...nested]
        .filter(isShown)
        .map((member) => describe(member)),
    };
  }

  function callOf(reflection: DeclarationReflection): Call | undefined {
    const [ownConstructor] = reflection.getChildrenByKind(ReflectionKind.Constructor);
    const [first] = (ownConstructor ?? reflection).signatures ?? [];
    if (!first || !reflection.kindOf(ReflectionKind.Function | ReflectionKind.Class))
      return undefined;
    return {
      required: requiredOptions.of(first).map((option) => describe(option)),
      overloads: (reflection.signatures ?? []).map(({ comment }) =>
        paragraphsOf(comment).join('\n\n'),
      ),
    };
  }

  function exportOf(child: DeclarationReflection): Export {
    const target = targetOf(child);
    return { ...describe(target, child.name), kind: kindOf(child), call: callOf(target) };
  }

  return modules.map((module) => ({
    markdown: paragraphsOf(module.comment).join('\n\n'),
    exports: (module.children ?? [])
      .map(exportOf)
      .sort((a, b) => a.name.localeCompare(b.name, 'en')),
  }));
}

function usageOf(reflection: DeclarationReflection): Declaration['usage'] {
  // The comment of an option that is a function may be on its signature.
  const calls =
    reflection.type?.type === 'reflection' ? reflection.type.declaration.signatures : [];
  const tag = [reflection, ...(calls ?? [])].flatMap(
    (each) => each.comment?.getTag('@usage') ?? [],
  );
  if (tag[0] === undefined) return undefined;
  const text = tag[0].content
    .map((part) => part.text)
    .join('')
    .trim();
  const usage = USAGES.find((each) => each === text);
  if (usage) return usage;
  throw new Error(`@usage of ${reflection.name} must be one of ${USAGES.join(', ')}, got ${text}`);
}

function targetOf(reflection: DeclarationReflection): DeclarationReflection {
  if (!(reflection instanceof ReferenceReflection)) return reflection;
  return reflection.getTargetReflectionDeep() as DeclarationReflection;
}

function kindOf(exported: DeclarationReflection): Export['kind'] {
  const reflection = targetOf(exported);
  if (reflection.kindOf(ReflectionKind.Function)) return 'Functions';
  if (reflection.kindOf(ReflectionKind.Class)) return 'Classes';
  if (reflection.kindOf(ReflectionKind.Interface)) return 'Interfaces';
  return reflection.kindOf(ReflectionKind.TypeAlias) ? 'Types' : 'Constants';
}
