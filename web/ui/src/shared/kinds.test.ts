import { expect, test } from 'vitest'

import { changeText } from './kinds'

test.each([
  [{ kind: 'drill.step', object: 'drill/d19922' }, 'run d19922 went on'],
  [{ kind: 'drill.step', summary: 'failover d7 (leave) paused' }, 'failover d7 (leave) paused'],
  [{ kind: 'control.put', action: 'drain', target: 'region/eu-central' }, 'drained eu-central'],
  [{ kind: 'control.put', action: 'force-down', target: 'endpoint/web/a' }, 'forced server a of pool web down'],
  [{ kind: 'control.put', action: 'drain', target: 'endpoint/web/server-1' }, 'drained a server of pool web'],
  [{ kind: 'control.put', action: 'drain', target: 'address/192.0.2.1' }, 'drained server 192.0.2.1'],
  [{ kind: 'token.put', object: 'token/0a1b', objectName: 'ci $& %' }, 'created token ci $& %'],
  [
    { kind: 'batch', object: 'zone/a.test', summary: 'changed the NS records of a.test' },
    'changed the NS records of a.test',
  ],
  [{ kind: 'revision.rollback', summary: 'deleted pool web' }, 'rolled back: deleted pool web'],
  [{ kind: 'zone.edit' }, 'edited records'],
  [{ kind: 'batch', summary: 'endpoints[server-2] added' }, 'a server added'],
  [{ kind: 'batch', summary: 'endpoints[db1].weight from 1 to 2' }, 'server db1’s weight from 1 to 2'],
  [{ kind: 'newer.kind', object: 'pool/web' }, 'newer.kind pool web'],
])('%j reads %s', (change, text) => {
  expect(changeText(change)).toBe(text)
})
