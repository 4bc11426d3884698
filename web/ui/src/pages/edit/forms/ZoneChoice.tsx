import { NativeSelect } from '@mantine/core'

import { useForm } from '../fields/context'
import { helpBelow } from '../fields/inputs'
import { zoneChoices } from '../model/changes'
import { valueAt } from '../model/json'
import { nameOf } from '../model/objects'

/** Shows the zone that a new service brings along, if any, and offers the others that could contain it. */
export function ZoneChoice() {
  const { doc, zone, zones, chooseZone } = useForm()
  if (!zone) return null
  return (
    <div className="edit-inset">
      <NativeSelect
        {...helpBelow}
        label="New zone"
        description="This hostname needs a new zone, which each of your nodes will serve. After saving, you get the records that delegate it."
        data={zoneChoices(nameOf(valueAt(doc, '/services/0')), zones)}
        key={zone.name}
        defaultValue={zone.name}
        onChange={(e) => chooseZone(e.currentTarget.value)}
      />
    </div>
  )
}
