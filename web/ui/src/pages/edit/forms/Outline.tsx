import { ActionIcon, NativeSelect, TextInput, type TextInputProps } from '@mantine/core'
import IconTrash from '@tabler/icons-react/dist/esm/icons/IconTrash.mjs'
import { useId } from 'react'

import { useError, useForm } from '../fields/context'
import { helpBelow } from '../fields/inputs'
import { Add, Section } from '../fields/layout'
import { textOf, valueAt, withValue } from '../model/json'
import { namesIn } from '../model/objects'
import { type Outline, emptyServer, usedServers } from '../model/outline'
import { ZoneChoice } from './ZoneChoice'

interface Props {
  outline: Outline
  set: (outline: Outline) => void
}

function Input({ outline, set, at, ...props }: Props & TextInputProps & { at: string; label: string }) {
  const value = textOf(valueAt(outline, at))
  const error = useError([at], props.required && !value.trim() ? props.label : undefined)
  return (
    <TextInput
      {...helpBelow}
      {...props}
      spellCheck={false}
      autoCapitalize="none"
      value={value}
      error={error}
      onChange={(e) => set(withValue(outline, at, e.currentTarget.value) as Outline)}
    />
  )
}

/** The short form of a new service, from which the node builds the objects. */
export function OutlineForm(form: Props) {
  const { outline, set } = form
  const { servers } = outline
  const used = usedServers(outline).length
  const { config } = useForm()
  const regions = useId()
  return (
    <>
      <Section title="Service">
        <Input
          {...form}
          at="/name"
          label="Hostname"
          required
          placeholder="www.gtm.example.com"
          description="The name that Meridian answers. To keep your DNS provider, choose one in a new subdomain, such as gtm."
        />
        <Input
          {...form}
          at="/check"
          label="URL to check"
          required
          placeholder="https://www.example.com/healthz"
          description="Each server must answer it. Use the host that clients type, or tcp://:5432 for a plain port."
        />
        <Input {...form} at="/status" label="Expected status" placeholder="200" description="Such as 204, or 200-299" />
      </Section>
      <Section
        title="Servers"
        about="A region is your name for where a server runs, such as us-east or fra. Servers may share one."
      >
        {servers.map((_, i) => (
          <div key={i} role="group" aria-label={`Server ${i + 1}`} className="edit-server">
            <div className="edit-grid">
              <Input
                {...form}
                at={`/servers/${i}/address`}
                label="Address"
                required={i < used}
                placeholder="IP address or hostname"
              />
              <Input {...form} at={`/servers/${i}/region`} label="Region" required={i < used} list={regions} />
              <Input {...form} at={`/servers/${i}/place`} label="Location" placeholder="Automatic" />
            </div>
            <ActionIcon
              variant="subtle"
              color="gray"
              aria-label={`Remove server ${i + 1}`}
              disabled={servers.length === 1}
              onClick={() => set({ ...outline, servers: servers.toSpliced(i, 1) })}
            >
              <IconTrash size={16} />
            </ActionIcon>
          </div>
        ))}
        <datalist id={regions}>
          {namesIn(config, 'regions').map((name) => (
            <option key={name}>{name}</option>
          ))}
        </datalist>
        <Add onClick={() => set({ ...outline, servers: [...servers, emptyServer] })}>Add server</Add>
        <NativeSelect
          label="Send clients to"
          data={[
            { value: 'nearest', label: 'The nearest healthy region' },
            { value: 'failover', label: 'The first healthy region, in this order' },
          ]}
          value={outline.failover ? 'failover' : 'nearest'}
          onChange={(e) => set({ ...outline, failover: e.currentTarget.value === 'failover' })}
        />
      </Section>
      <ZoneChoice />
    </>
  )
}
