import { visible } from '../../../shared/pasted'
import {
  type Json,
  isBlank,
  isObject,
  listOf,
  objectOf,
  textOf,
  valueAt,
  withPruned,
  withValue,
  without,
} from '../model/json'
import type { Related } from '../model/objects'

/** Converts between a value and the text of its input. Text that does not parse is passed on for the API to reject. */
export interface Codec {
  format: (value: unknown) => string
  parse: (text: string) => unknown
  multiline?: boolean
}

const toNumber = (text: string) =>
  /^\s*-?(\d+\.?\d*|\.\d+)\s*$/.test(text) && Number.isFinite(Number(text)) ? Number(text) : text.trim()
// A space between digits stays: "1 30" is not 130. So does a comma before three digits, which may group thousands.
const withUnit = (unit: string) => (text: string) =>
  visible(text)
    .replace(/\s+/g, ' ')
    .replace(/(?<!\d) | (?!\d)/g, '')
    .replace(/^(\d+),(\d\d?)(?!\d)/, '$1.$2')
    .replace(/^\d+(\.\d+)?$/, `$&${unit}`)
const toDuration = (text: string) =>
  withUnit('s')(text.toLowerCase()).replace(/(?<=\d)(second|sec|minute|min|hour|hr)s?/g, (word) => word[0]!)
const joined = (separator: string) => (value: unknown) =>
  Array.isArray(value) ? value.map(textOf).join(separator) : textOf(value)
const toWords = (text: string) =>
  visible(text)
    .split(/[\s,;]+/)
    .filter(Boolean)
const toLines = (text: string) => text.split('\n').filter((line) => line.trim())
const pairs = (separator: string): Codec => ({
  multiline: true,
  format: (value) =>
    Object.entries(objectOf(value))
      .map(([k, v]) => k + separator + textOf(v))
      .join('\n'),
  parse: (text) =>
    Object.fromEntries(
      toLines(text).map((line) => {
        const [key = '', ...rest] = line.split(separator.trim())
        return [key.trim(), rest.join(separator.trim()).trim()]
      }),
    ),
})

export const codecs = {
  text: { format: textOf, parse: visible },
  verbatim: { format: textOf, parse: (text) => text, multiline: true },
  number: { format: textOf, parse: toNumber },
  duration: {
    format: (value) => withUnit('s')(textOf(value)).replace(/m0s$/, 'm').replace(/h0m$/, 'h'),
    parse: toDuration,
  },
  percent: { format: textOf, parse: withUnit('%') },
  words: { format: joined(', '), parse: toWords },
  numbers: { format: joined(', '), parse: (text) => toWords(text).map((word) => toNumber(word.replace(/^AS/i, ''))) },
  lines: { format: joined('\n'), parse: toLines, multiline: true },
  headers: pairs(': '),
  labels: pairs('='),
} satisfies Record<string, Codec>

/** Values, or labels by value. */
export type Options = readonly string[] | Record<string, string>

/** Describes one input for a field of an object. */
export interface FieldSpec {
  key: string // the path within the object, such as "body/contains"
  label: string
  type?: keyof typeof codecs | 'flag' | 'choice' | 'choices' | 'reference' | 'secret' | 'secretHeaders' | 'place'
  help?: string
  hint?: string // the placeholder: the default, or an example
  legacyHint?: string // takes its place below safeDefaultsLevel
  options?: Options
  custom?: RegExp // with options: typed values that are accepted too
  list?: Related | 'templates' // what a reference refers to
  required?: boolean
  on?: boolean // a flag's default
  wide?: boolean
  fixed?: boolean
  unlabelled?: boolean // only screen readers get the label
  when?: (object: Json) => boolean // a field that has a value is always shown
  keep?: string // a parent that stays when it becomes empty, because it selects a variant
  short?: string // the parent has a short form that stands for this key: `ttl: 30` is `ttl: {max: 30}`
  lens?: { keys: string[]; read: (object: Json) => unknown; write: (value: unknown) => Json } // for an input that sets one of several keys
}

export interface Variant {
  label: string
  help?: string
  legacyHelp?: string // takes its place below safeDefaultsLevel
  is: (object: Json) => boolean
  start: (object: Json) => Json
  fields?: Spec[]
}

/** Describes a choice between shapes of an object. Switching replaces `keys` and `clears` with the variant's `start`. */
export interface VariantSpec {
  label: string
  keys: string[]
  clears?: string[]
  variants: Variant[]
}

export type Spec = FieldSpec | VariantSpec

export const keysIn = (spec: Spec): string[] => ('variants' in spec ? spec.keys : (spec.lens?.keys ?? [spec.key]))
export const has = (key: string) => (object: Json) => valueAt(object, `/${key}`) !== undefined
export const lacks = (key: string) => (object: Json) => !has(key)(object)
export const under = (key: string, specs: FieldSpec[]): FieldSpec[] =>
  specs.map((s) => ({ ...s, key: `${key}/${s.key}` }))
export const secret = (key: string, label: string): FieldSpec => ({ key: `${key}/secret`, label, type: 'secret' })

export function optionsOf(options: Options = []): { value: string; label: string }[] {
  const entries = isObject(options) ? Object.entries(options) : listOf(options).map((v) => [v, v])
  return entries.map(([value, label]) => ({ value: textOf(value), label: textOf(label) }))
}

function longForm(object: Json, { key, short }: FieldSpec): Json {
  const parent = key.split('/')[0]!
  return short && object[parent] !== undefined && !isObject(object[parent])
    ? { ...object, [parent]: { [short]: object[parent] } }
    : object
}

export const readField = (object: Json, spec: FieldSpec): unknown =>
  spec.lens ? spec.lens.read(object) : valueAt(longForm(object, spec), `/${spec.key}`)

/** Sets a field. An empty optional field is removed. An empty required one stays, because its key may select a variant. */
export function writeField(object: Json, spec: FieldSpec, value: unknown): Json {
  if (spec.lens) return { ...without(object, spec.lens.keys), ...spec.lens.write(value) }
  const next = withPruned(longForm(object, spec), `/${spec.key}`, isBlank(value) && !spec.required ? undefined : value)
  if (spec.keep && lacks(spec.keep)(next)) return withValue(next, `/${spec.keep}`, {})
  const parent = spec.key.split('/')[0]!
  const long = objectOf(next[parent])
  return spec.short && Object.keys(long).join() === spec.short ? withValue(next, `/${parent}`, long[spec.short]) : next
}
