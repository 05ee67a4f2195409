package shim

import (
	"reflect"
	"testing"

	"github.com/rs/zerolog"
)

// Each setting reaches the field of its name, and no other.
func TestSettingsAreObeyed(t *testing.T) {
	for field := range reflect.TypeFor[Config]().Fields() {
		var s Config
		switch v := reflect.ValueOf(&s).Elem().FieldByName(field.Name); v.Kind() {
		case reflect.String:
			v.SetString("set")
		case reflect.Bool:
			v.SetBool(true)
		case reflect.Slice:
			v.Set(reflect.ValueOf([]string{"set"}))
		case reflect.Pointer:
			v.Set(reflect.New(field.Type.Elem()))
		case reflect.Func:
			v.Set(reflect.MakeFunc(field.Type, nil))
		case reflect.Struct:
			v.Set(reflect.ValueOf(zerolog.New(t.Output())))
		default:
			v.SetInt(1)
		}
		for other, v := range reflect.ValueOf(s.engine()).Fields() {
			if got, want := !v.IsZero(), other.Name == field.Name; got != want {
				t.Errorf("with Config.%s, the engine's %s is set: %v; want %v", field.Name, other.Name, got, want)
			}
		}
	}
}
