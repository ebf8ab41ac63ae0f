package page

type tenantsView struct {
	Tenants []tenant
	Notes   []string
	pages
}

type tenant struct {
	Namespace, Name, Default, DefaultFrom, Fence string
	Depth                                        int
	Restricted, Missing                          bool
	Allowed, AllowedFrom                         []string
}

func fillTenants(l *look, q question) (any, error) {
	found, err := read[tenantsView](l, q)
	top := mostDeep
	for _, t := range found.Tenants {
		top = min(top, t.Depth)
	}
	for i := range found.Tenants {
		found.Tenants[i].Depth = min(found.Tenants[i].Depth-top, mostDeep)
	}
	found.Tenants, found.pages = paged(l, found.Tenants)
	return &found, err
}

const mostDeep = 6 // for which the style sheet has room

type denialsView struct {
	Denials []denial
	pages
}

type denial struct {
	Namespace, Release, Reason, Message, First, Last string
	Objects                                          []string
	Count                                            int
}

func fillDenials(l *look, q question) (any, error) {
	found, err := read[struct{ Denials []denial }](l, q)
	v := &denialsView{}
	v.Denials, v.pages = paged(l, found.Denials)
	return v, err
}
