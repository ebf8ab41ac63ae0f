package version

var FormatBuildInfo, SkewAdvice = formatBuildInfo, skewAdvice
