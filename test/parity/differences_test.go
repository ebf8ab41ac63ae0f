package parity_test

import "slices"

// difference is where verbs answer otherwise than the server, and may. What differs and
// is in no row fails, and so does a verb of a row that no case needs it for.
type difference struct {
	about  string
	routes []string // verbs
	server []string // verdicts and reasons; nil: any
	verb   []string
	why    string
}

func (d *difference) allows(j *judged, route string, verb *answer) bool {
	return d.about == j.asked.about && slices.Contains(d.routes, route) && slices.Contains(d.verb, verb.short()) &&
		(d.server == nil || slices.Contains(d.server, j.server.short())) && (j.server.short() != unstored || verb.Code == j.server.Code)
}

const (
	byFiles  = "check"
	ofFile   = "why -f"
	ofStored = "why"
	ofAll    = "audit"
	// byWarning is no verb but the server, asked about the workload itself.
	byWarning = "the server's warning"
)

// unlisted is the answer of an audit that does not list a Pod in which the server finds
// something wrong.
const unlisted = "not listed"

// unread is the answer of a verb that ends because the cluster could not be read.
const unread = "could not tell"

// unstored stands for the server where the API server refuses an object by itself.
const unstored = "not stored"

func differences() []*difference { return slices.Concat(ofCreators(), ofStanding(), ofReads()) }

// ofCreators are about who creates a Pod.
func ofCreators() []*difference {
	const unknown = "Unknown CreatorUnknown"
	return []*difference{
		{"exemption", []string{byFiles, ofFile, ofStored}, []string{"Allowed Exempt", "Denied ContractBroken", "Denied FenceBroken"}, []string{unknown},
			"who creates a Pod is not known unless --creator says so, and an exemption names somebody"},
		{"exemption", []string{ofAll}, []string{"Allowed Exempt", "Denied ContractBroken", "Denied FenceBroken"}, []string{unlisted},
			"audit is never told who created a Pod, and takes it to be whom an exemption names that says by ownerKind or podSelector which Pods it is for"},
		{"exemption", []string{byFiles, ofFile, ofStored}, []string{"Allowed Gated"}, []string{"Allowed Gated"},
			"the warning that an exemption covers no Pod with scheduling gates is for the account which it names, and that is not known"},
		{"mirror", []string{byFiles, ofFile, ofAll}, []string{"NotGoverned MirrorPod"}, []string{unknown},
			"that a node made a mirror Pod is known by the creator's groups alone, and here an exemption could spare the Pod of others"},
		{"mode", []string{byFiles, ofFile}, []string{"Allowed Exempt"}, []string{"Warned ContractBroken"},
			"who creates a Pod is not known; in mode warn it passes whoever does, and the warning is what anybody else gets"},
		{"mode", []string{ofAll}, []string{"Allowed Exempt", "Warned ContractBroken"}, []string{unlisted},
			"as above: an exemption is for such Pods"},
		{"mode", []string{ofAll}, []string{"Warned ContractBroken", "Allowed ContractBroken"}, []string{"Denied ContractBroken", "Allowed Gated", "Warned ContractBroken"},
			"audit judges in mode deny, whatever the namespace's is: it is read before the mode is changed"},
	}
}

// ofStanding are about what has been before an object is asked about.
func ofStanding() []*difference {
	neighbours := []string{"Denied RequireUnsatisfied", "Unknown NeighboursForbidden", "Unknown NeighboursUnreadable"}
	free := []string{"NotGoverned NoRelease"}
	return []*difference{
		{"neighbours", []string{ofStored}, neighbours, free, "a stored Pod had its answer about neighbours when it was created"},
		{"neighbours of templates", []string{byWarning}, neighbours, free, "of a template the server only warns, and about neighbours there is nothing to say before its Pods come"},
		{"the platform's own", []string{ofAll}, nil, []string{unlisted}, "no webhook can be asked there, so an audit finds nothing; check and why show what would be said"},
		{"bare", []string{byFiles, ofFile, ofStored}, []string{"Unknown BinaryLost"}, free, "a verb completes a Pod as the server's own webhook would"},
		{"bare", []string{ofAll}, []string{"Unknown BinaryLost"}, []string{unlisted}, "a verb completes a Pod as the server's own webhook would"},
		{"bare", []string{byFiles}, []string{"Unknown ClassUnderived"}, []string{"Allowed ClassDerived"}, "a verb completes a release as the server's own webhook would"},
		{"former class", []string{byFiles}, []string{"Allowed ClassChanging"}, []string{"Denied ContractBroken"}, "a release of a file is judged as one that is created, which had no class before"},
		{"class", []string{byFiles}, []string{unstored}, []string{"Denied ClassMalformed"}, "the API server itself holds a class to the CRD's rules, before any webhook; check says what it would"},
		{"Tenant", []string{byFiles}, []string{unstored}, []string{"Denied TenantMalformed"}, "the API server itself holds a Tenant to the CRD's rules, before any webhook; check says what it would"},
	}
}

// ofReads are about what could not be read.
func ofReads() []*difference {
	const files = "files are all there: nothing of them is forbidden, and nobody fails to answer"
	const empty = "a verb remembers nothing from before: without what decides it gives no answer, where the server lets in by its memory"
	forbidden := []string{"Unknown ClassForbidden"}
	return []*difference{
		{"values", []string{byFiles}, []string{"Allowed ClassDerived"}, []string{"Unknown ValuesUnreadable"}, "that files lack an object does not say that there is none"},
		{"unread values", []string{byFiles}, []string{"Unknown ValuesUnreadable"}, []string{"Allowed ClassDerived", "NotGoverned NoClass", "Unknown ValuesUnreadable"}, files},
		{"unread classes", []string{ofFile, ofStored, ofAll}, nil, []string{unread}, empty},
		{"unread classes", []string{byFiles}, []string{"Unknown ClassForbidden", "Unknown ClassUnreadable"}, []string{"Denied ContractBroken", "Denied ClassNotFound"}, files},
		{"unread exemptions", []string{byFiles}, forbidden, []string{"Denied ContractBroken", "Denied ClassNotFound"}, files},
		{"unread exemptions", []string{ofFile, ofStored, ofAll}, forbidden, []string{"Unknown CreatorUnknown"}, "a verb says that it is exemptions which could not be read"},
		{"unread exemptions", []string{ofFile, ofStored, ofAll}, forbidden, []string{"Denied ClassNotFound"},
			"the server reads all that decides before it denies, and stops where a read fails; a verb sees that no exemption could matter"},
		{"unread exemptions", []string{ofStored}, []string{"Denied RequireUnsatisfied"}, []string{"NotGoverned NoRelease"}, "a stored Pod had its answer about neighbours when it was created"},
		{"unread neighbours", []string{byFiles}, []string{"Unknown NeighboursForbidden", "Unknown NeighboursUnreadable"}, []string{"Denied RequireUnsatisfied"}, files},
		{"unread neighbours", []string{ofStored}, []string{"Unknown NeighboursForbidden", "Unknown NeighboursUnreadable"}, []string{"NotGoverned NoRelease"},
			"a stored Pod had its answer about neighbours when it was created"},
		{"unread neighbours", []string{ofAll}, []string{"Unknown NeighboursUnreadable", "Denied BinaryMalformed"}, []string{unread},
			"an audit also tells who is outside the class, so an API server that fails to list nodes ends it"},
		{"mode", []string{ofAll}, []string{"Warned ClassMalformed", "Warned ClassNotFound"}, []string{"Denied ClassMalformed", "Denied ClassNotFound"},
			"audit evaluates in deny mode by default"},
		{"unresolved owner", []string{ofAll}, []string{"Warned OwnerBroken", "Warned OwnerForbidden"}, []string{"Denied OwnerBroken", "Unknown OwnerForbidden"},
			"audit evaluates in deny mode by default"},
		{"unresolved owner", []string{byFiles}, []string{"Warned OwnerBroken", "Denied OwnerBroken", "Warned OwnerForbidden", "Unknown OwnerForbidden"}, []string{"Unknown OwnerUnreadable"},
			"an owner that is not in the files may still exist in the cluster, so check cannot evaluate the Pod"},
		{"unread owner", []string{byFiles}, []string{"Unknown OwnerForbidden", "Unknown OwnerUnreadable"}, []string{"Denied ContractBroken", "Denied OwnerBroken"}, files},
		{"unread owner", []string{ofFile, ofStored, ofAll}, []string{"Allowed ContractKept"}, []string{"Unknown OwnerForbidden"}, "a verb remembers no owner from before, by which the server lets in"},
	}
}

// notAsked are the reasons that no case has, since a verb judges what is created.
func notAsked() map[string]string {
	return map[string]string{
		"Unchanged":     "an update of nothing that is judged",
		"BinaryChanged": "an update of a Pod's binary value",
		"ClassUnused":   "a deletion",
		"ClassInUse":    "a deletion",
		"TenantInUse":   "a deletion",
	}
}
