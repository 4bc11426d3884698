import { Combobox, MultiSelect, TextInput, Textarea, useCombobox } from '@mantine/core'
import { type ChangeEvent, useEffect, useState } from 'react'

import { isBlank, same } from '../model/json'
import type { Codec } from './spec'

/** The props that all inputs pass on to Mantine. */
export interface Common {
  label?: string
  'aria-label'?: string
  description?: string
  placeholder?: string
  error?: string
  required?: boolean
  disabled?: boolean
  className?: string
  inputWrapperOrder?: ('label' | 'input' | 'error' | 'description')[]
}

/** Help goes below the input, so that the inputs of a row line up. */
export const helpBelow: Common = { inputWrapperOrder: ['label', 'input', 'error', 'description'] }

const literal = { spellCheck: false, autoComplete: 'off', autoCapitalize: 'none' }
const mostOptions = 250 // enough for all countries

/** A text input for any value. It keeps the text as typed ("0.", "a, ") while that still stands for the value. */
export function Typed({
  codec,
  value,
  set,
  ...common
}: Common & { codec: Codec; value: unknown; set: (value: unknown) => void }) {
  const [typed, setTyped] = useState<string>()
  const parse = (text: string) => (same(codec.parse(text), {}) ? undefined : codec.parse(text))
  const current = typed !== undefined && (same(parse(typed), value) || (isBlank(parse(typed)) && isBlank(value)))
  const onChange = ({ currentTarget }: ChangeEvent<HTMLInputElement | HTMLTextAreaElement>) => {
    setTyped(currentTarget.value)
    set(parse(currentTarget.value))
  }
  const props = {
    ...common,
    ...literal,
    onChange,
    onBlur: () => setTyped(undefined),
    value: current ? typed : codec.format(value),
  }
  return codec.multiline ? <Textarea {...props} autosize maxRows={8} /> : <TextInput {...props} />
}

interface ManyProps extends Common {
  options: { value: string; label: string }[]
  custom?: RegExp
  value: string[]
  set: (value: string[]) => void
}

/** Picks several values from a list that may be very long. */
export function Many({ options, custom, value, set, ...common }: ManyProps) {
  const [search, setSearch] = useState('')
  const [opened, setOpened] = useState(false)
  const typed = search.trim()
  const matches = (opened ? options : []).filter((o) => folded(o.label).includes(folded(typed))).slice(0, mostOptions)
  const own = [...value, ...(custom?.test(typed) ? [typed] : [])].map(
    (v) => options.find((o) => o.value === v) ?? { value: v, label: v },
  )
  const data = [...new Map([...matches, ...own].map((o) => [o.value, o])).values()]
  return (
    <MultiSelect
      {...common}
      placeholder={value.length ? undefined : common.placeholder}
      data={data}
      value={value}
      onChange={(next) => {
        set(next)
        setOpened(false)
      }}
      searchable
      hidePickedOptions
      selectFirstOptionOnChange
      nothingFoundMessage="No match"
      searchValue={search}
      onSearchChange={setSearch}
      dropdownOpened={opened}
      onDropdownOpen={() => setOpened(true)}
      onDropdownClose={() => setOpened(false)}
    />
  )
}

export interface Offer {
  label: string
  note?: string
  pick: () => void
}

interface PickerProps extends Common {
  value: string
  offers: (typed: string) => Offer[]
  clear: () => void
  search?: (typed: string) => void
}

/** Picks one value by typing. Pressing Enter or leaving the field takes the highlighted offer. */
export function Picker({ value, offers, clear, search, ...common }: PickerProps) {
  const [typed, setTyped] = useState<string>()
  const box = useCombobox()
  const list = box.dropdownOpened || typed ? offers(typed?.trim() ?? '') : []
  const { selectFirstOption } = box
  useEffect(() => {
    if (typed) selectFirstOption()
  }, [typed, selectFirstOption])
  const finish = (action?: () => void) => {
    action?.()
    setTyped(undefined)
    box.resetSelectedOption()
    box.closeDropdown()
  }
  return (
    <Combobox store={box} onOptionSubmit={(i) => finish(list[Number(i)]?.pick)} shadow="md" position="bottom-start">
      <Combobox.Target withExpandedAttribute>
        <TextInput
          {...common}
          {...literal}
          value={typed ?? value}
          rightSection={<Combobox.Chevron />}
          rightSectionPointerEvents="none"
          onChange={(e) => {
            setTyped(e.currentTarget.value)
            search?.(e.currentTarget.value.trim())
            box.openDropdown()
          }}
          onFocus={(e) => e.currentTarget.select()}
          onClick={() => box.openDropdown()}
          onKeyDown={(e) => {
            if (e.key === 'Escape') finish()
          }}
          onBlur={() =>
            finish(
              typed === undefined
                ? undefined
                : typed.trim()
                  ? list[Math.max(0, box.getSelectedOptionIndex())]?.pick
                  : clear,
            )
          }
        />
      </Combobox.Target>
      <Combobox.Dropdown miw={260}>
        <Combobox.Options className="edit-offers" aria-label="Suggestions">
          {list.map((o, i) => (
            <Combobox.Option key={i} value={String(i)}>
              {o.label} {o.note && <small>{o.note}</small>}
            </Combobox.Option>
          ))}
          {list.length === 0 && <Combobox.Empty>Nothing to choose from</Combobox.Empty>}
        </Combobox.Options>
      </Combobox.Dropdown>
    </Combobox>
  )
}

/** Lower case without accents. */
export const folded = (text: string): string => text.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase()

/** The offers that contain the typed text: an exact match first, then those that start with it. */
export function matching(offers: Offer[], typed: string): Offer[] {
  const text = folded(typed)
  const rank = ({ label }: Offer) => (label === typed ? 0 : folded(label).startsWith(text) ? 1 : 2)
  return offers
    .filter((o) => folded(o.label).includes(text))
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, mostOptions)
}
