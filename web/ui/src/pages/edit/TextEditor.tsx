import { useId, useRef } from 'react'

import type { Issue } from './model/changes'

/** A YAML or JSON editor with line numbers. Clicking an error moves the cursor to it. */
export function TextEditor({ text, set, issues }: { text: string; set: (text: string) => void; issues: Issue[] }) {
  const area = useRef<HTMLTextAreaElement>(null)
  const id = useId()
  const lines = text.split('\n')
  const located = issues.filter((i) => i.line).slice(0, 20)
  const jump = ({ line = 1, column = 1 }: Issue) => {
    const offset = lines.slice(0, line - 1).reduce((sum, l) => sum + l.length + 1, column - 1)
    area.current?.setSelectionRange(offset, offset)
    area.current?.focus()
  }
  return (
    <section className="panel edit-section">
      <p className="edit-note">
        Enter YAML or JSON, in the same format as for <span className="mono">meridian apply</span>. Separate several
        documents with a line of three dashes.
      </p>
      <div className="edit-code">
        <pre aria-hidden>{lines.map((_, i) => i + 1).join('\n')}</pre>
        <textarea
          ref={area}
          aria-label="YAML or JSON"
          aria-invalid={located.length > 0}
          aria-describedby={id}
          rows={Math.max(14, lines.length + 1)}
          wrap="off"
          spellCheck={false}
          autoCapitalize="none"
          value={text}
          onChange={(e) => set(e.currentTarget.value)}
        />
        {[...new Set(located.map((i) => i.line!))].map((line) => (
          <i key={line} style={{ top: `${line - 1}lh` }} />
        ))}
      </div>
      <ul id={id} className="edit-list" aria-live="polite">
        {located.map((issue, i) => (
          <li key={i} className="edit-error">
            <button type="button" className="edit-link" onClick={() => jump(issue)}>
              Line {issue.line}, column {issue.column}
            </button>
            : {issue.message}
          </li>
        ))}
      </ul>
    </section>
  )
}
