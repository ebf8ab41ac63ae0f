package fix

import "strings"

// Widens reports whether a fix is a grant, an allowed class, an exemption or exclusion, or the opt-out of a whole
// namespace from its default class.
func Widens(f Fix) bool {
	optsOut := f.Kind == Correct && f.Object.Kind == "Namespace" && f.Field == "metadata.annotations"
	return optsOut || f.Kind == GrantClass || f.Kind == AllowClass || f.Kind == Exempt
}

// IfIntended words a fix so that it can follow a safer one.
func IfIntended(f Fix) Fix {
	if condition, hasCondition := strings.CutPrefix(f.Text, "if "); hasCondition {
		f.Text = "if you mean it and " + condition
	} else {
		f.Text = "if you mean it, " + f.Text
	}
	return f
}
