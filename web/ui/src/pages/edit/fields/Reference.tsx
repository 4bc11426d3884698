import { useQuery } from '@tanstack/react-query'

import { get } from '../../../api/queries'
import { cloudRegions, placeText } from '../model/cities'
import { type Json, listOf, objectOf, textOf } from '../model/json'
import { type Related, kindOfList, nameOf, namesIn, withMonitor, withRelated } from '../model/objects'
import { useForm } from './context'
import { type Common, type Offer, Picker, folded, matching } from './inputs'
import { usePlaces } from './Location'

interface Props extends Common {
  value: string
  set: (name: string) => void
}

/** Picks an object by name, or creates one as part of the same change. */
export function Reference({ list, at, set, ...props }: Props & { list: Related | 'templates'; at: string }) {
  const { doc, config, edit, starter } = useForm()
  const cities = usePlaces()
  const offers = (typed: string): Offer[] => {
    const known = matching(
      [
        ...namesIn(doc, list).map((name) => ({ label: name, note: 'new', pick: () => set(name) })),
        ...listOf(config[list]).map((o) => ({
          label: nameOf(o),
          note: textOf(objectOf(o).region),
          pick: () => set(nameOf(o)),
        })),
      ],
      typed,
    )
    if (list === 'templates' || (typed && known[0]?.label === typed)) return known
    const defaults = list === 'monitors' ? starter : {}
    const create = (given: Json) => () =>
      edit((d) => {
        const next = withRelated(d, config, list, at, { ...defaults, ...given })
        return list === 'pools' ? withMonitor(next, config, starter) : next
      })
    const places = matching(
      (list === 'regions' ? cities.places : []).map(({ name, label, place }) => ({
        label,
        note: 'new region',
        pick: create({ name: folded(name).match(/\w+/g)?.join('-'), place }),
      })),
      typed,
    )
    const clouds = (exact: boolean) =>
      (list === 'regions' ? cloudRegions(typed) : [])
        .filter((c) => c.exact === exact)
        .map(({ cloud, name }) => ({
          label: placeText({ cloud }),
          note: 'new region',
          pick: create({ name, place: { cloud } }),
        }))
    const label = `New ${kindOfList(list).name}`
    if (typed)
      return [
        ...known,
        ...places,
        ...clouds(true),
        { label: `${label} “${typed}”`, pick: create({ name: typed }) },
        ...clouds(false),
      ]
    const none = props.value && !props.required ? [{ label: 'None', pick: () => set('') }] : []
    return [{ label: `${label}…`, pick: create({}) }, ...none, ...known, ...places]
  }
  return (
    <Picker {...props} offers={offers} search={list === 'regions' ? cities.search : undefined} clear={() => set('')} />
  )
}

/** Picks a stored secret. It takes no free text, so a password typed here never ends up in the configuration. */
export function Secret({ set, ...props }: Props) {
  const names = useQuery(get('/secrets')).data?.body.items.map((s) => s.name) ?? []
  const offers = (typed: string) =>
    matching(
      names.map((name) => ({ label: name, pick: () => set(name) })),
      typed,
    )
  const description = names.length ? undefined : 'Store a secret first, with the command meridian secret set'
  return (
    <Picker {...props} placeholder="Choose a secret" description={description} offers={offers} clear={() => set('')} />
  )
}
