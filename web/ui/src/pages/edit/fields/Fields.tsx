import { Checkbox, NativeSelect } from '@mantine/core'

import { safeDefaultsLevel } from '../../../api/defaults'
import { type Json, isBlank, listOf, objectOf, parentOf, textOf, valueAt, withValue, without } from '../model/json'
import { useError, useForm } from './context'
import { type Common, Many, Picker, Typed, helpBelow, matching } from './inputs'
import { Location } from './Location'
import { Reference, Secret } from './Reference'
import { SecretHeaders } from './SecretHeaders'
import { type FieldSpec, type Spec, type VariantSpec, codecs, keysIn, optionsOf, readField, writeField } from './spec'

/** The inputs for some fields of the object at a pointer. */
export function Fields({ at, specs }: { at: string; specs: Spec[] }) {
  const object = objectOf(valueAt(useForm().doc, at))
  return specs.map((spec) => {
    if ('variants' in spec) return <Variants key={spec.label} at={at} spec={spec} />
    return (
      (!spec.when || spec.when(object) || !isBlank(readField(object, spec))) && (
        <Field key={spec.key} at={at} spec={spec} />
      )
    )
  })
}

function Variants({ at, spec }: { at: string; spec: VariantSpec }) {
  const { doc, edit, level } = useForm()
  const object = objectOf(valueAt(doc, at))
  const chosen = spec.variants.find((v) => v.is(object)) ?? spec.variants[0]!
  const inner = chosen.fields?.flatMap(keysIn) ?? []
  const error = useError(spec.keys.filter((key) => !inner.includes(key)).map((key) => `${at}/${key}`))
  const rest = without(object, [...spec.keys, ...(spec.clears ?? [])])
  const choose = (variant: number) =>
    edit((d) => withValue(d, at, { ...rest, ...spec.variants[variant]!.start(object) }))
  return (
    <>
      <NativeSelect
        {...helpBelow}
        label={spec.label}
        description={(level < safeDefaultsLevel && chosen.legacyHelp) || chosen.help}
        error={error}
        value={chosen.label}
        data={spec.variants.map((v) => v.label)}
        onChange={(e) => choose(e.currentTarget.selectedIndex)}
      />
      <Fields at={at} specs={chosen.fields ?? []} />
    </>
  )
}

/** One input. `after` makes further edits that go with a new value. */
export function Field({
  at,
  spec,
  after,
}: {
  at: string
  spec: FieldSpec
  after?: (doc: Json, value: unknown) => Json
}) {
  const { doc, edit, level } = useForm()
  const { type = 'text', label, required } = spec
  const pointer = `${at}/${spec.key}`
  const value = readField(objectOf(valueAt(doc, at)), spec)
  const ownsParent = type === 'secret' || (spec.short && spec.key.endsWith(`/${spec.short}`))
  const error = useError(
    ownsParent ? [parentOf(pointer)] : keysIn(spec).map((key) => `${at}/${key}`),
    required && isBlank(value) ? label : undefined,
  )
  const set = (v: unknown) =>
    edit((d) => {
      const next = withValue(d, at, writeField(objectOf(valueAt(d, at)), spec, v))
      return after ? after(next, v) : next
    }, pointer)
  const common: Common = {
    ...helpBelow,
    [spec.unlabelled ? 'aria-label' : 'label']: label,
    description: spec.help,
    placeholder: (level < safeDefaultsLevel && spec.legacyHint) || spec.hint,
    error,
    required: required && !spec.fixed,
    disabled: spec.fixed,
    className: spec.wide ? 'edit-wide' : undefined,
  }
  const options = optionsOf(spec.options)
  const text = textOf(value)
  switch (type) {
    case 'flag':
      return (
        <Checkbox
          className="edit-flag"
          label={label}
          description={spec.help}
          error={error}
          checked={Boolean(value ?? spec.on)}
          onChange={(e) => set(e.currentTarget.checked === !!spec.on ? undefined : e.currentTarget.checked)}
        />
      )
    case 'choice': {
      const other = text && !options.some((o) => o.value === text) ? [{ value: text, label: text }] : []
      const data = [{ value: '', label: spec.hint ?? (required ? 'Choose…' : 'Not set') }, ...options, ...other]
      return <NativeSelect {...common} data={data} value={text} onChange={(e) => set(e.currentTarget.value)} />
    }
    case 'choices':
      return <Many {...common} options={options} custom={spec.custom} value={listOf(value).map(textOf)} set={set} />
    case 'reference':
      return <Reference {...common} list={spec.list!} at={pointer} value={text} set={set} />
    case 'place':
      return <Location {...common} value={value} set={set} />
    case 'secretHeaders':
      return <SecretHeaders {...common} value={objectOf(value)} set={set} />
    case 'secret':
      return <Secret {...common} value={text} set={set} />
  }
  if (!spec.options) return <Typed {...common} codec={codecs[type]} value={value} set={set} />
  const offers = (typed: string) =>
    matching(
      [
        ...options.map((o) => ({ label: o.label, pick: () => set(o.value) })),
        ...(spec.custom?.test(typed) && !options.some((o) => o.value === typed)
          ? [{ label: typed, pick: () => set(typed) }]
          : []),
      ],
      typed,
    )
  return (
    <Picker
      {...common}
      value={options.find((o) => o.value === text)?.label ?? text}
      offers={offers}
      clear={() => set('')}
    />
  )
}
