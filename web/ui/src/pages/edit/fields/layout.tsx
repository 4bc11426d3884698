import { ActionIcon, Button, type ButtonProps } from '@mantine/core'
import IconOptions from '@tabler/icons-react/dist/esm/icons/IconAdjustmentsHorizontal.mjs'
import IconDown from '@tabler/icons-react/dist/esm/icons/IconArrowDown.mjs'
import IconUp from '@tabler/icons-react/dist/esm/icons/IconArrowUp.mjs'
import IconChevron from '@tabler/icons-react/dist/esm/icons/IconChevronRight.mjs'
import IconPlus from '@tabler/icons-react/dist/esm/icons/IconPlus.mjs'
import IconTrash from '@tabler/icons-react/dist/esm/icons/IconTrash.mjs'
import { type ComponentProps, type ReactNode, useState } from 'react'

import { isBlank, isWithin, listOf, objectOf, valueAt, withValue } from '../model/json'
import { useError, useForm } from './context'
import { Fields } from './Fields'
import { type Spec, keysIn, readField } from './spec'

/** Shows the issues below a pointer that no input shows. */
export function Errors({ at, missing }: { at: string; missing?: string }) {
  const error = useError([at], missing)
  return (
    error && (
      <p className="edit-error" tabIndex={-1} data-invalid>
        {error}
      </p>
    )
  )
}

export function Section({
  title,
  about,
  at,
  children,
}: {
  title: string
  about?: string
  at?: string
  children: ReactNode
}) {
  return (
    <section className="panel edit-section" aria-label={title}>
      <header>
        <h2 className="paneltitle">{title}</h2>
        {about && <p className="edit-note">{about}</p>}
      </header>
      {children}
      {at && <Errors at={at} />}
    </section>
  )
}

export const Grid = ({ at, specs, children }: { at: string; specs: Spec[]; children?: ReactNode }) => (
  <div className="edit-grid">
    {children}
    <Fields at={at} specs={specs} />
  </div>
)

export interface Disclosure {
  open: boolean
  toggle: () => void
  inUse: string[]
}

/** Tracks a group of optional fields. The group opens by itself when one of them has an error. */
export function useDisclosure(at: string, specs: Spec[]): Disclosure {
  const { doc, issues } = useForm()
  const [open, setOpen] = useState(false)
  if (!open && issues.some((i) => specs.flatMap(keysIn).some((key) => isWithin(i.pointer, `${at}/${key}`))))
    setOpen(true)
  const object = objectOf(valueAt(doc, at))
  const inUse = specs
    .filter((s) => ('variants' in s ? !s.variants[0]!.is(object) : !isBlank(readField(object, s))))
    .map((s) => s.label)
  return { open, toggle: () => setOpen(!open), inUse }
}

/** Optional fields behind a heading. While closed, it names the fields that are set. */
export function More({
  label,
  at,
  specs,
  children,
}: {
  label: string
  at: string
  specs: Spec[]
  children?: ReactNode
}) {
  const { open, toggle, inUse } = useDisclosure(at, specs)
  if (specs.length === 0) return null
  return (
    <>
      <button type="button" className="edit-more" aria-expanded={open} onClick={toggle}>
        <IconChevron size={14} />
        {label}
        {!open && inUse.length > 0 && <small>Set: {inUse.join(', ')}</small>}
      </button>
      {open && (
        <>
          <Grid at={at} specs={specs} />
          {children}
        </>
      )}
    </>
  )
}

export const Add = (props: ButtonProps & ComponentProps<'button'>) => (
  <Button variant="default" size="compact-sm" leftSection={<IconPlus size={14} />} {...props} className="edit-add" />
)

function Tool({ label, ...props }: { label: string } & ComponentProps<'button'>) {
  return <ActionIcon variant="subtle" color="gray" aria-label={label} title={label} {...props} />
}

export function OptionsButton({ name, of }: { name: string; of: Disclosure }) {
  return (
    <Tool
      label={`Options for ${name}`}
      aria-expanded={of.open}
      data-set={of.inUse.length > 0 || undefined}
      onClick={of.toggle}
    >
      <IconOptions size={16} />
    </Tool>
  )
}

export function RemoveButton({ name, at }: { name: string; at: string }) {
  const { edit } = useForm()
  return (
    <Tool label={`Remove ${name}`} onClick={() => edit((d) => withValue(d, at, undefined))}>
      <IconTrash size={16} />
    </Tool>
  )
}

export function MoveButtons({ name, list, index }: { name: string; list: string; index: number }) {
  const { doc, edit } = useForm()
  const items = listOf(valueAt(doc, list))
  const swap = (other: number) =>
    edit((d) => withValue(d, list, items.with(index, items[other]).with(other, items[index])))
  return (
    <>
      <Tool label={`Move ${name} up`} disabled={index === 0} onClick={() => swap(index - 1)}>
        <IconUp size={16} />
      </Tool>
      <Tool label={`Move ${name} down`} disabled={index === items.length - 1} onClick={() => swap(index + 1)}>
        <IconDown size={16} />
      </Tool>
    </>
  )
}
