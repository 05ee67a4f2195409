package znodes

import "github.com/hquorum/hquorum/internal/hbase/codec"

// UnmarshalText reads a name, or a number.
func (m *RecoveryMode) UnmarshalText(text []byte) error {
	return codec.ParseEnum(m, "mode of recovery", recoveryModeNames, text)
}

// UnmarshalText reads a name, or a number.
func (t *SnapshotType) UnmarshalText(text []byte) error {
	return codec.ParseEnum(t, "type of a snapshot", snapshotTypeNames, text)
}

// UnmarshalText reads a name, or a number.
func (s *GrantScope) UnmarshalText(text []byte) error {
	return codec.ParseEnum(s, "scope of a grant", grantScopeNames, text)
}

// UnmarshalText reads a name, or a number.
func (a *Action) UnmarshalText(text []byte) error {
	return codec.ParseEnum(a, "action", actionNames, text)
}
