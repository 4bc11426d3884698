import {
  Document,
  LineCounter,
  YAMLSeq,
  isCollection,
  isMap,
  isNode,
  isScalar,
  isSeq,
  parseAllDocuments,
  visit,
} from 'yaml'

import type { Issue } from './changes'
import { type Json, isObject, keysOf, listOf, same, valueAt } from './json'

/** A single object may stand for a document that holds only that object. "Copy as YAML" gives that form. */
const isBare = (value: unknown, list?: string) =>
  !!list && isObject(value) && !(list in value) && ('name' in value || 'names' in value)

/** Parses the documents of a text, which "---" separates. */
function parse(text: string) {
  const lineCounter = new LineCounter()
  const trees: Document[] = [
    ...parseAllDocuments(text, {
      lineCounter,
      prettyErrors: false,
      merge: true,
      logLevel: 'error',
      compat: 'yaml-1.1',
    }),
  ]
  const position = (offset: number) => ({
    line: lineCounter.linePos(offset).line,
    column: lineCounter.linePos(offset).col,
  })
  return { trees, position }
}

/** The value of each document. They are read together, so that an alias can refer to an anchor in an earlier one. */
function valuesOf(trees: Document[], list?: string): unknown[] {
  const all = new Document(undefined, { merge: true })
  all.contents = Object.assign(new YAMLSeq(), { items: trees.map((tree) => tree.contents) })
  return (JSON.parse(JSON.stringify(all.toJS())) as unknown[]).map((value) =>
    list && isBare(value, list) ? { [list]: [value] } : value,
  )
}

/** Joins the lists of several documents, as `meridian apply` does. Keys that start with "x-" only hold anchors. */
function join(values: Json[]): Json {
  const joined = new Map<string, unknown>()
  for (const [key, value] of values.flatMap((v) => Object.entries(v))) {
    if (key.startsWith('x-') || value === null) continue
    const earlier = joined.get(key) ?? []
    // A value that is not a list is kept, so that it is reported.
    if (Array.isArray(earlier)) joined.set(key, Array.isArray(value) ? [...earlier, ...value] : value)
  }
  return Object.fromEntries(joined)
}

const lookalikes = [
  {
    pattern: /(?<=^ *|[:-] *)[\u00a0\u2007\u202f]/m,
    message: 'This is a no-break space, which YAML does not treat as a space. Use normal spaces.',
  },
  { pattern: /^[“”„‘]/, message: 'This is a curly quote. Use straight quotes (").' },
]

/** Finds the first space or quote that a word processor replaced. Comments, quoted text and block text may contain any. */
function findLookalike(text: string, tree: Document): { message: string; offset: number } | undefined {
  const found: { message: string; offset: number }[] = []
  visit(tree, {
    Scalar: (role, { type, range }, path) => {
      if (type !== 'PLAIN' || !range) return
      // A value on one line may be free text, such as a title. It is never rejected, so stored objects always read back.
      const source = text.slice(range[0], range[1])
      if (role !== 'key' && path.length > 1 && !source.includes('\n')) return
      for (const { pattern, message } of lookalikes) {
        if (pattern.test(source)) found.push({ message, offset: range[0] + source.search(pattern) })
      }
    },
  })
  return found[0]
}

/** Reads YAML or JSON. With `list`, the document must hold an object in that list. */
export function readText(text: string, list?: string): { doc?: Json; issues: Issue[] } {
  const { trees, position } = parse(text)
  const fail = (message: string, offset = 0) => ({ issues: [{ pointer: '', message, ...position(offset) }] })
  for (const tree of trees) {
    const lookalike = findLookalike(text, tree)
    if (lookalike) return fail(lookalike.message, lookalike.offset)
    const [error] = tree.errors
    if (error) return fail(error.message, error.pos[0])
  }
  let values: unknown[]
  try {
    values = valuesOf(trees, list)
  } catch {
    return fail(
      'A YAML alias (*name) is not valid. It has no matching anchor (&name), refers to itself, or is used too many times.',
    )
  }
  const expected = list
    ? `The document needs a "${list}" list with one entry.`
    : 'Start with a list of objects, such as "pools:".'
  const odd = trees.find((_, i) => values[i] !== null && !isObject(values[i]))?.contents
  if (odd) return fail(expected, odd.range?.[0])
  const doc = join(values.filter(isObject))
  if (!values.some(isObject) || (list && !(Array.isArray(doc[list]) && isObject(valueAt(doc, `/${list}/0`)))))
    return fail(expected)
  return { doc, issues: [] }
}

function patch(tree: Document, path: (string | number)[], old: unknown, value: unknown) {
  if (same(old, value)) return
  const node = tree.getIn(path, true)
  if (value === undefined) tree.deleteIn(path)
  else if (isMap(node) && isObject(old) && isObject(value)) {
    for (const key of Object.keys({ ...old, ...value })) patch(tree, [...path, key], old[key], value[key])
  } else if (isSeq(node) && Array.isArray(old) && Array.isArray(value) && old.length <= value.length) {
    value.forEach((item, i) => patch(tree, [...path, i], old[i], item))
  } else tree.setIn(path, isScalar(node) && typeof value !== 'object' ? value : tree.createNode(value))
}

/** Writes a document as YAML. It keeps the comments and layout of an earlier text, unless that has aliases or several documents. */
export function writeText(doc: Json, earlier = ''): string {
  const old = readText(earlier).doc
  if (same(old, doc)) return earlier
  const [tree = new Document(), ...more] = parse(earlier).trees
  let reusable = !!old && more.length === 0
  visit(tree, {
    Alias: () => {
      reusable = false
    },
  })
  if (reusable) patch(tree, [], old, doc)
  return (reusable ? tree : new Document(doc, { compat: 'yaml-1.1', aliasDuplicateObjects: false })).toString({
    lineWidth: 0,
  })
}

/** Adds the line and column of each issue's value, or of its nearest parent in the text. */
export function locate(text: string, issues: readonly Issue[], list?: string): Issue[] {
  if (issues.length === 0) return []
  const { trees, position } = parse(text)
  const values = readText(text, list).doc ? valuesOf(trees, list) : []
  return issues.map((issue) => {
    const { tree, keys } = origin(trees, values, keysOf(issue.pointer))
    let node: unknown = tree?.contents
    let offset: number | undefined
    for (const key of keys.slice(list && keys[0] === list && !tree?.has(list) ? 2 : 0)) {
      node = isCollection(node) ? node.get(key, true) : undefined
      if (isNode(node)) offset = node.range?.[0]
    }
    return offset === undefined ? issue : { ...issue, ...position(offset) }
  })
}

/** The document that an entry of a joined list came from, and the path to it there. */
function origin(trees: Document[], values: unknown[], keys: string[]): { tree?: Document; keys: string[] } {
  const [list = '', entry, ...rest] = keys
  let index = Number(entry)
  for (const [i, value] of values.entries()) {
    const { length } = listOf(valueAt(value, `/${list}`))
    if (index < length) return { tree: trees[i], keys: [list, String(index), ...rest] }
    index -= length
  }
  return { tree: trees.findLast((tree) => tree.has(list)) ?? trees[0], keys }
}
