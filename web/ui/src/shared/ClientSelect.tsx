import { Autocomplete } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { type KeyboardEvent, useRef, useState } from 'react'

import { get } from '../api/queries'
import { clientText, findCountries, fold, mayBeCity, readClient } from './clients'

export { clientText }

const citiesQuery = (text: string) => ({
  ...get('/geo/cities', { params: { query: { q: text.trim(), limit: 8 } } }),
  staleTime: 'static' as const,
  retry: false,
})

/** Whether the user has moved to a suggestion with the arrow keys. Enter then takes that one. */
const onSuggestion = (e: KeyboardEvent) =>
  !!document
    .getElementById(e.currentTarget.getAttribute('aria-controls') ?? '')
    ?.querySelector('[data-combobox-selected]')

interface Props {
  value: string
  set: (client: string) => void
  label?: string
  description?: string
}

/** Asks for a client: a city, a country, an address, a prefix or an AS number. */
export function ClientSelect({ value, set, label = 'Client', description }: Props) {
  const queries = useQueryClient()
  const [text, setText] = useState(clientText(value))
  const [open, setOpen] = useState(false)
  const [was, setWas] = useState(value)
  if (was !== value) {
    setWas(value)
    setText(clientText(value))
  }
  const edited = text !== clientText(value)
  const searching = edited && /^\D{2,}$/.test(text.trim())
  const cities =
    useQuery({ ...citiesQuery(text), enabled: searching, placeholderData: (old) => old }).data?.body.items ?? []
  const suggestions = [
    { group: 'Countries', items: edited ? findCountries(text).map((c) => c.name) : [] },
    { group: 'Cities', items: searching ? [...new Set(cities.map((c) => clientText(c.client)))] : [] },
  ].filter((g) => g.items.length > 0)

  // A name that matches nothing is submitted too: the node's error then replaces the previous answer.
  const guess = async (typed: string) => {
    if (!mayBeCity(typed)) return `city/${typed.trim()}`
    const city = await queries.fetchQuery(citiesQuery(typed)).then(
      (got) => got.body.items[0],
      () => undefined,
    )
    const country = findCountries(typed)[0]
    if (country && fold(city?.name ?? '') !== fold(typed)) return `country/${country.code}`
    return city?.client ?? `city/${typed.trim()}`
  }
  const edits = useRef(0) // a slow lookup must not replace newer input
  const submit = async (typed: string) => {
    const edit = ++edits.current
    const client = typed.trim() ? (readClient(typed) ?? (await guess(typed))) : value
    if (edit !== edits.current) return
    setText(clientText(client))
    if (client !== value) set(client)
  }
  return (
    <Autocomplete
      label={label}
      description={description}
      placeholder="City, country, IP address or AS number"
      size="sm"
      className="clientselect"
      value={text}
      data={suggestions}
      filter={({ options }) => options}
      maxDropdownHeight={280}
      spellCheck={false}
      dropdownOpened={open && suggestions.length > 0}
      onDropdownOpen={() => setOpen(true)}
      onDropdownClose={() => setOpen(false)}
      onChange={(typed) => {
        edits.current++
        setText(typed)
      }}
      onOptionSubmit={(option) => void submit(option)}
      onFocus={(e) => e.currentTarget.select()}
      onBlur={() => {
        setOpen(false)
        if (edited) void submit(text)
      }}
      onKeyDown={(e) => {
        if (e.key === 'Enter' && edited && !onSuggestion(e)) void submit(text)
      }}
    />
  )
}
