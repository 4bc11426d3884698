package wire

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [OPT].
type Extra = OPT

// Deprecated: Use [ParseResult].
type Verdict = ParseResult

// Deprecated: Use [RecordTemplate].
type Stencil = RecordTemplate

// Deprecated: Use [NewRecordTemplate].
func NewStencil(owner []byte, typ uint16, data []byte) *Stencil {
	return NewRecordTemplate(owner, typ, data)
}

// Deprecated: Use [Builder.FromTemplate].
func (b *Builder) Stencil(section Section, s *Stencil, owner int, ttl uint32) bool {
	return b.FromTemplate(section, s, owner, ttl)
}

// Deprecated: Use [Builder.CNAMEWithAddress].
func (b *Builder) Led(cname string, ttl uint32, a [4]byte) bool {
	return b.CNAMEWithAddress(cname, ttl, a)
}

// Deprecated: Use [Builder.PackedUnchanged].
func (b *Builder) Ready(records string, n int) bool { return b.PackedUnchanged(records, n) }

// Deprecated: Use [Builder.PackedWithOwner].
func (b *Builder) Repacked(s Section, owner Ref, ttl uint32, records []byte) bool {
	return b.PackedWithOwner(s, owner, ttl, records)
}

// Deprecated: Use [Builder.PackedWithTTL].
func (b *Builder) Retimed(ttl uint32, records []byte) { b.PackedWithTTL(ttl, records) }

// Deprecated: Use [Builder.Rollback].
func (b *Builder) Back(m Mark) { b.Rollback(m) }

// Deprecated: Use [Builder.RaiseLimit].
func (b *Builder) Widen(by int) { b.RaiseLimit(by) }

// Deprecated: Use [Builder.Available].
func (b *Builder) Room() int { return b.Available() }

// Deprecated: Use [Builder.NameEquals].
func (b *Builder) Same(off int, n []byte) bool { return b.NameEquals(off, n) }

// Deprecated: Use [CanPrepack].
func Plain(typ uint16) bool { return CanPrepack(typ) }

// Deprecated: Use [PackCNAME].
func Alias(owner []byte, ttl uint32, target []byte) []byte { return PackCNAME(owner, ttl, target) }
